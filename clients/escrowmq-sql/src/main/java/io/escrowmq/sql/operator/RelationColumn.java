package io.escrowmq.sql.operator;

import java.util.ArrayList;
import java.util.List;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeField;

/**
 * A column of a relation.
 *
 * @param origin the expression that computes the column from the columns of the script's topics.
 *     State signatures use it instead of the name, so that aliases can change
 * @param windowSource the role of the window column from which the value comes, or VALUE. Unlike
 *     the role, the source survives every step
 */
record RelationColumn(String name, RelDataType type, String origin, Role role, Role windowSource) {

  /** The special meaning of a column for event time and windows. An ordinary column is a VALUE. */
  enum Role {
    VALUE,
    /** The column's value is the event time that the streams library has for the row. */
    EVENT_TIME,
    /**
     * The event time of one side of an interval join, which can become the event time of the row.
     */
    JOINED_TIME,
    /** The event time that the row had before a step emitted it at the end of its window. */
    ORIGINAL_TIME,
    /** The result of PROCTIME(), which is always null. */
    PROCESSING_TIME,
    WINDOW_START,
    WINDOW_END,
    /**
     * The column window_time, the last millisecond of the row's window. After a TUMBLE or HOP
     * aggregate, its role becomes EVENT_TIME.
     */
    WINDOW_TIME;

    /**
     * The roles of the three columns that a window function adds, in the order of {@link
     * WindowAssignment#COLUMNS}.
     */
    static final List<Role> OF_WINDOW = List.of(WINDOW_START, WINDOW_END, WINDOW_TIME);

    boolean isConstantInClosedWindow() {
      return this == EVENT_TIME || OF_WINDOW.contains(this);
    }
  }

  RelationColumn {
    origin = SignatureFormatter.shorten(origin);
  }

  RelationColumn(String name, RelDataType type, String origin, Role role) {
    this(name, type, origin, role, Role.OF_WINDOW.contains(role) ? role : Role.VALUE);
  }

  static List<String> origins(List<RelationColumn> columns) {
    return columns.stream().map(RelationColumn::origin).toList();
  }

  /** Returns the window source of a value that is computed from the given columns. */
  static Role commonWindowSource(List<RelationColumn> inputs) {
    List<Role> sources =
        inputs.stream()
            .map(it -> it.windowSource)
            .filter(it -> it != Role.VALUE)
            .distinct()
            .toList();
    return sources.size() == 1 ? sources.get(0) : Role.VALUE;
  }

  static RelationColumn of(RelDataTypeField field, String origin) {
    return new RelationColumn(field.getName(), field.getType(), origin, Role.VALUE);
  }

  /**
   * Returns the columns of a join. In a self-join, the {@link #origin} of a right column gets a
   * prefix, to keep it distinct from that of the left column.
   */
  static List<RelationColumn> joined(List<RelationColumn> left, List<RelationColumn> right) {
    List<String> taken = origins(left);
    List<RelationColumn> columns = new ArrayList<>(left);
    for (RelationColumn column : right) {
      RelationColumn unique = column;
      while (taken.contains(unique.origin)) {
        unique =
            new RelationColumn(
                column.name,
                column.type,
                "right " + unique.origin,
                column.role,
                column.windowSource);
      }
      columns.add(unique);
    }
    return columns;
  }

  RelationColumn withRole(Role other) {
    return new RelationColumn(name, type, origin, other, windowSource);
  }

  boolean isOfWindow() {
    return Role.OF_WINDOW.contains(role);
  }

  boolean isEventTime() {
    return role == Role.EVENT_TIME || role == Role.JOINED_TIME;
  }
}
