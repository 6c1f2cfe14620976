package io.escrowmq.sql.plan;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeField;
import org.apache.calcite.sql.SqlIdentifier;
import org.apache.calcite.sql.SqlNode;

/**
 * A validated query.
 *
 * @param names the column names as the query gives them, which may repeat
 */
public record PlannedQuery(RelNode root, List<String> names) {
  /**
   * Returns the column types. Every string type becomes an unlimited STRING, because only the
   * lengths that a script declares are enforced, not those that Calcite derives.
   */
  public List<RelDataType> types() {
    return root.getRowType().getFieldList().stream()
        .map(RelDataTypeField::getType)
        .map(it -> ValueKind.of(it) == ValueKind.STRING ? SqlTypes.STRING : SqlTypes.nullable(it))
        .toList();
  }

  /**
   * Returns the query with the given column names, or with its own if {@code columns} is empty.
   * Refuses the script if a name occurs twice.
   */
  public PlannedQuery named(List<String> columns, ScriptPosition position) {
    if (!columns.isEmpty() && columns.size() != names.size()) {
      throw position.refuse(
          "the query has "
              + names.size()
              + " columns, but "
              + columns.size()
              + " are expected: "
              + String.join(", ", columns));
    }
    List<String> effective = columns.isEmpty() ? names : columns;
    Set<String> seen = new HashSet<>();
    for (String name : effective) {
      if (!seen.add(name)) {
        throw position.refuse("two columns have the name " + name + "; rename one with AS");
      }
    }
    return new PlannedQuery(root, effective);
  }

  /** Returns the index of the column that a node names. */
  int column(SqlNode node) {
    int index =
        node instanceof SqlIdentifier name && name.isSimple()
            ? names.indexOf(name.getSimple())
            : -1;
    if (index < 0) {
      throw ScriptPosition.of(node)
          .refuse(
              "expected one of the columns "
                  + String.join(", ", names)
                  + "; compute any other value in a view");
    }
    return index;
  }
}
