package io.escrowmq.sql.operator;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.operator.RelationColumn.Role;
import io.escrowmq.sql.over.Ranking;
import io.escrowmq.sql.over.TopNProcessor;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.streams.Stream;
import io.escrowmq.streams.Windows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.calcite.rel.RelFieldCollation;
import org.apache.calcite.rex.RexOver;

/**
 * Adds the step that keeps the top N rows of each PARTITION BY key, and appends each row's rank.
 */
record TopNBuilder(OverPartitions input, TranslationContext context) {

  private static final int MAX_RANKS = 100;

  /**
   * Returns the ranked rows. Without windows, each result row replaces the earlier row of its rank,
   * and the PARTITION BY values are appended as columns after the rank.
   */
  Relation build(RexOver call, long limit) {
    if (limit < 1 || limit > MAX_RANKS) {
      throw context.refuse(
          call,
          "a ranking has 1 to "
              + MAX_RANKS
              + " ranks, not "
              + limit
              + "; change the limit on ROW_NUMBER");
    }
    if (input.window().orderKeys.isEmpty()) {
      throw context.refuse(call, "a ranking needs an order; add ORDER BY to OVER");
    }
    Ranking ranking =
        new Ranking(
            input.order(),
            (int) limit,
            input.isOrderedByTime(RelFieldCollation.Direction.DESCENDING));
    String signature =
        input.signature() + "; ranks " + limit + "; columns " + input.stored().signature();
    RelationColumn rank =
        new RelationColumn(
            "rank",
            call.getType(),
            "ROW_NUMBER() OVER (" + input.signature().replace(';', ',') + ")",
            Role.VALUE);
    return input.windowEnd() < 0
        ? updating(ranking, signature, rank)
        : windowed(ranking, signature, rank);
  }

  private Relation windowed(Ranking ranking, String signature, RelationColumn rank) {
    OverPartitions closing = input.with(input.relation().atWindowEnd(input.windowEnd()));
    Relation relation = closing.relation();
    String store = context.store("window-top", signature + "; grace " + relation.grace());
    Stream<Row> rows =
        closing
            .keyBy(store)
            .window(Windows.tumbling(Duration.ofMillis(1)).grace(relation.grace()))
            .whenClosed()
            .late(context.lateTopic(), input.stored().lateFormat(store, context))
            .aggregate(store, Row.of(), ranking::add, RowFormat.INSTANCE)
            .changes()
            .flatMap(Ranking::numbered, RowFormat.INSTANCE)
            .map(input.stored()::unpack, RowFormat.INSTANCE);
    List<RelationColumn> columns = new ArrayList<>(relation.columns());
    columns.add(rank);
    List<String> key =
        new ArrayList<>(
            input.window().partitionKeys.stream()
                .filter(it -> !relation.roleOf(it).isConstantInClosedWindow())
                .map(input::origin)
                .toList());
    if (ranking.limit() > 1) {
      key.add(rank.origin());
    }
    return ResultIsolator.isolate(
        store,
        new Relation(
            rows,
            columns,
            0,
            requireNonNull(relation.window()).asClosed(),
            null,
            relation.ties().withKey(key).emitted(TimeTies.Emission.WINDOWS_IN_ANY_ORDER)),
        input.stored());
  }

  private Relation updating(Ranking ranking, String signature, RelationColumn rank) {
    input.checkOrder();
    input
        .checker()
        .checkUpdatingKey(
            "PARTITION BY",
            input.window().partitionKeys.stream().map(input.relation()::windowSource).toList());
    String store = context.store("top", signature);
    Function<Row, Row> key = input.key();
    Stream<Row> rows =
        input
            .keyBy(store)
            .process(
                store,
                RowFormat.INSTANCE,
                new TopNProcessor(ranking, input.expiring(store, true)),
                RowFormat.INSTANCE)
            .map(row -> input.stored().unpack(row).concat(key.apply(row)), RowFormat.INSTANCE);
    List<RelationColumn> columns =
        new ArrayList<>(input.relation().withRoles(role -> Role.VALUE).columns());
    int firstKeyColumn = columns.size() + (ranking.limit() == 1 ? 1 : 0);
    columns.add(rank);
    input
        .window()
        .partitionKeys
        .forEach(it ->
            columns.add(new RelationColumn("key", it.getType(), input.origin(it), Role.VALUE)));
    return new Relation(
        rows,
        columns,
        input.relation().graceMs(),
        null,
        IntStream.range(firstKeyColumn, columns.size()).boxed().toList(),
        TimeTies.NONE);
  }
}
