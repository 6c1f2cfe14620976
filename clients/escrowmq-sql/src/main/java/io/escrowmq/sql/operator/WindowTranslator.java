package io.escrowmq.sql.operator;

import io.escrowmq.sql.plan.WindowAssignment;
import io.escrowmq.sql.plan.WindowSpec;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.streams.Stream;
import io.escrowmq.streams.WindowGrid;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.util.ImmutableBitSet;

/**
 * Translates window functions: each row is repeated for each of its windows, unless the following
 * aggregate assigns the windows itself; see {@code DeferredWindowAssignment}.
 */
final class WindowTranslator implements OperatorTranslator {
  @Override
  public Optional<Relation> translate(
      RelNode node, ImmutableBitSet needed, TranslationContext context) {
    if (!(node instanceof WindowAssignment assignment)) {
      return Optional.empty();
    }
    WindowSpec spec = assignment.call().spec();
    int time = assignment.call().timeColumn();
    if (spec.kind() == WindowSpec.Kind.SESSION && !assignment.isDeferred()) {
      throw assignment
          .call()
          .position()
          .refuse(
              "the bounds of a session are known only when it closes; in the same query, GROUP BY window_start, window_end and exactly the columns of PARTITION BY");
    }
    if (spec.grid().steps() > WindowGrid.MAX_OVERLAPPING && !assignment.isDeferred()) {
      throw assignment
          .call()
          .position()
          .refuse(
              "each row would be repeated for more than "
                  + WindowGrid.MAX_OVERLAPPING
                  + " windows; GROUP BY window_start, window_end in the same query, or choose a longer step");
    }
    Relation input =
        context
            .appendOnly(
                assignment.getInput(),
                needed.get(0, assignment.getInput().getRowType().getFieldCount()).set(time),
                "a window")
            .atEventTime(time, assignment.call().position(), "a window");
    if (spec.kind() == WindowSpec.Kind.SESSION) {
      EventTimePrecision.requireMillis(input.columns().get(time).type(), "SESSION");
    }
    List<RelationColumn> columns = new ArrayList<>(input.columns());
    columns.replaceAll(it -> it.isOfWindow() ? it.withRole(RelationColumn.Role.VALUE) : it);
    for (int i = 0; i < WindowAssignment.COLUMNS.size(); i++) {
      String name = WindowAssignment.COLUMNS.get(i);
      columns.add(
          new RelationColumn(
              name,
              SqlTypes.TIMESTAMP,
              name + "(" + columns.get(time).origin() + ", " + spec.signature() + ")",
              RelationColumn.Role.OF_WINDOW.get(i)));
    }
    Row unassigned = Row.nulls(WindowAssignment.COLUMNS.size());
    Stream<Row> rows =
        assignment.isDeferred()
            ? input.rows().map(row -> row.concat(unassigned), RowFormat.INSTANCE)
            : input
                .rows()
                .flatMap(
                    row -> spec.containing(row.getLong(time)).stream().map(row::concat).toList(),
                    RowFormat.INSTANCE);
    return Optional.of(new Relation(rows, columns, input.graceMs(), spec, null, input.ties()));
  }
}
