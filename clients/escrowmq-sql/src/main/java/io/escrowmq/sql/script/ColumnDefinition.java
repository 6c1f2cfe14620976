package io.escrowmq.sql.script;

import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlNode;

/** A declared column of a table. */
public record ColumnDefinition(
    String name, ScriptPosition position, RelDataType type, boolean notNull, Source source) {
  /** The origin of the column's values. */
  public sealed interface Source {}

  /** A member of the message's body. */
  public record Body() implements Source {}

  /**
   * A METADATA column, which holds an attribute of the message such as its tag.
   *
   * @param virtual whether the column is read-only, so that an INSERT does not write it
   */
  public record Metadata(String key, boolean virtual) implements Source {
    public static final String PROPERTY_PREFIX = "property.";
  }

  /**
   * The expression of a computed column, not yet validated. The planner replaces it by {@link
   * Computed}, and sets the column's type.
   */
  public record Unresolved(SqlNode expression) implements Source {}

  /** An expression over the table's other columns. */
  public record Computed(RexNode expression) implements Source {}

  public boolean isInBody() {
    return source instanceof Body;
  }

  public boolean isWritable() {
    return isInBody() || (source instanceof Metadata metadata && !metadata.virtual());
  }
}
