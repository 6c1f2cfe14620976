package io.escrowmq.sql.plan;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.List;
import org.apache.calcite.plan.RelTraitSet;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.SingleRel;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;

/**
 * The plan node of a window function. Its rows have the input's columns, followed by {@link
 * #COLUMNS}.
 */
public final class WindowAssignment extends SingleRel {
  public static final List<String> COLUMNS = List.of("window_start", "window_end", "window_time");

  private final Call call;
  private final boolean deferred;

  /** The arguments of the window function. {@code partitionKey} is empty except for SESSION. */
  public record Call(
      WindowSpec spec, int timeColumn, List<Integer> partitionKey, ScriptPosition position) {}

  WindowAssignment(RelNode input, Call call, boolean deferred) {
    super(input.getCluster(), input.getCluster().traitSet(), input);
    this.call = call;
    this.deferred = deferred;
  }

  public Call call() {
    return call;
  }

  /**
   * Returns whether the window columns stay null, because the following aggregate assigns the
   * windows.
   */
  public boolean isDeferred() {
    return deferred;
  }

  public WindowAssignment defer() {
    return new WindowAssignment(input, call, true);
  }

  @Override
  protected RelDataType deriveRowType() {
    RelDataTypeFactory.Builder type =
        SqlTypes.FACTORY.builder().addAll(input.getRowType().getFieldList());
    COLUMNS.forEach(it -> type.add(it, SqlTypes.TIMESTAMP));
    return type.build();
  }

  @Override
  public RelNode copy(RelTraitSet traits, List<RelNode> inputs) {
    return new WindowAssignment(sole(inputs), call, deferred);
  }
}
