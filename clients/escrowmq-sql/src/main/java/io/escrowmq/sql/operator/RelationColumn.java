package io.escrowmq.sql.operator;

import java.util.ArrayList;
import java.util.List;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeField;

/**
 * A column of a relation.
 *
 * @param origin the column as an expression over the script's tables, for state signatures
 */
record RelationColumn(String name, RelDataType type, String origin, Role role) {
  enum Role {
    VALUE,
    /** The value equals the event time of the row in the streams library. */
    EVENT_TIME,
    /**
     * The event time of one side of an interval join, which can become the event time of the row.
     */
    JOINED_TIME,
    /** The result of PROCTIME(), which is always null. */
    PROCESSING_TIME,
    WINDOW_START,
    WINDOW_END,
    /** The last millisecond of a window that has not been aggregated yet. */
    WINDOW_TIME;

    /** The roles of {@link WindowAssignment#COLUMNS}. */
    static final List<Role> OF_WINDOW = List.of(WINDOW_START, WINDOW_END, WINDOW_TIME);
  }

  RelationColumn {
    origin = SignatureFormatter.shorten(origin);
  }

  static RelationColumn of(RelDataTypeField field, String origin) {
    return new RelationColumn(field.getName(), field.getType(), origin, Role.VALUE);
  }

  /** Returns the columns of a join. In a self-join, the origins of the right side get a prefix. */
  static List<RelationColumn> joined(List<RelationColumn> left, List<RelationColumn> right) {
    List<String> taken = left.stream().map(RelationColumn::origin).toList();
    List<RelationColumn> columns = new ArrayList<>(left);
    for (RelationColumn column : right) {
      RelationColumn unique = column;
      while (taken.contains(unique.origin)) {
        unique =
            new RelationColumn(column.name, column.type, "right " + unique.origin, column.role);
      }
      columns.add(unique);
    }
    return columns;
  }

  RelationColumn withRole(Role other) {
    return new RelationColumn(name, type, origin, other);
  }

  boolean isOfWindow() {
    return Role.OF_WINDOW.contains(role);
  }

  boolean isEventTime() {
    return role == Role.EVENT_TIME || role == Role.JOINED_TIME;
  }
}
