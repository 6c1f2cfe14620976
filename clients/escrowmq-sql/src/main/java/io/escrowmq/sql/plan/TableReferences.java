package io.escrowmq.sql.plan;

import io.escrowmq.sql.script.ParsedScript;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.ScriptStatement;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlIdentifier;
import org.apache.calcite.sql.SqlJoin;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlSelect;
import org.apache.calcite.sql.SqlWith;
import org.apache.calcite.sql.SqlWithItem;
import org.jspecify.annotations.Nullable;

/** Finds the tables that a script reads, without validating it. */
public final class TableReferences {
  private final Map<String, ScriptPosition> found = new LinkedHashMap<>();
  private final Set<String> views = new HashSet<>();
  private final Set<SqlNode> visited = Collections.newSetFromMap(new IdentityHashMap<>());

  private TableReferences() {}

  /** Returns the name and first use of each table that is read, whether it is declared or not. */
  public static Map<String, ScriptPosition> of(ParsedScript script) {
    TableReferences references = new TableReferences();
    for (ScriptStatement statement : script.statements()) {
      if (statement instanceof ScriptStatement.CreateView view) {
        references.visit(view.query(), false);
        references.views.add(view.name());
      } else if (statement instanceof ScriptStatement.Insert insert) {
        references.visit(insert.query(), false);
      } else if (statement instanceof ScriptStatement.Select select) {
        references.visit(select.query(), false);
      }
    }
    return references.found;
  }

  private void visit(@Nullable SqlNode node, boolean isTable) {
    if (node instanceof SqlIdentifier name && isTable && !views.contains(name.toString())) {
      found.putIfAbsent(name.toString(), ScriptPosition.of(name));
    } else if (node instanceof SqlCall call && visited.add(call)) {
      visitCall(call, isTable);
    }
  }

  private void visitCall(SqlCall call, boolean isTable) {
    switch (call.getKind()) {
      case SELECT -> visit(((SqlSelect) call).getFrom(), true);
      case JOIN -> {
        visit(((SqlJoin) call).getLeft(), true);
        visit(((SqlJoin) call).getRight(), true);
      }
      case AS -> visit(call.operand(0), isTable);
      case EXPLICIT_TABLE, SNAPSHOT, MATCH_RECOGNIZE -> visit(call.operand(0), true);
      case WITH -> {
        Set<String> outer = Set.copyOf(views);
        for (SqlNode item : ((SqlWith) call).withList) {
          visit(((SqlWithItem) item).query, false);
          views.add(((SqlWithItem) item).name.getSimple());
        }
        visit(((SqlWith) call).body, false);
        views.retainAll(outer);
      }
      default -> call.getOperandList().forEach(it -> visit(it, false));
    }
  }
}
