package io.escrowmq.sql.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.sql.expression.AggregateFunction;
import io.escrowmq.sql.over.ExpiringState;
import io.escrowmq.sql.over.FrameAggregates;
import io.escrowmq.sql.over.LagProcessor;
import io.escrowmq.sql.over.RangeFrameProcessor;
import io.escrowmq.sql.over.Ranking;
import io.escrowmq.sql.over.RowsFrameProcessor;
import io.escrowmq.sql.over.TopNProcessor;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.streams.Context;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Processor;
import io.escrowmq.streams.TestStreams;
import io.escrowmq.streams.Topology;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import org.apache.calcite.rel.core.JoinRelType;
import org.apache.calcite.sql.SqlKind;
import org.junit.jupiter.api.Test;

/**
 * The stored state of joins, OVER and rankings ({@code
 * docs/internals/formats/sql-joins-and-rankings.md}) must not change.
 */
final class ProcessorStateFormatTest {
  private static final FrameAggregates SUM =
      new FrameAggregates(
          List.of(AggregateFunction.of(SqlKind.SUM, false, SqlTypes.BIGINT, ScriptPosition.START)),
          List.of(row -> row.get(0)));
  private static final ExpiringState EXPIRING = new ExpiringState(Duration.ofMillis(5), true);
  private static final Row SEVEN = Row.of(7L);

  /** Returns the state and the first entry of the sorted state after one input at millisecond 3. */
  private static <K> String stateAfter(Processor<K, Row, Row, Row> processor, K key, Row input) {
    return stateAfter(processor, key, input, 3);
  }

  private static <K> String stateAfter(
      Processor<K, Row, Row, Row> processor, K key, Row input, long arrivalMs) {
    List<String> parts = new ArrayList<>();
    Topology topology = Topology.of("format");
    topology.stream("in", RowFormat.INSTANCE)
        .timestamps(row -> Instant.ofEpochMilli(3))
        .keyBy("all", row -> "", Format.text())
        .process(
            "state",
            RowFormat.INSTANCE,
            (unused, row, context) -> {
              processor.buffered(key, row, context);
              processor.event(key, row, context);
              parts.add(
                  context.state() == null
                      ? "none"
                      : HexFormat.of().formatHex(RowFormat.INSTANCE.encode(context.state())));
              Context.SortedState<byte[]> sorted = context.sortedState(Format.bytes());
              sorted
                  .ceiling(Long.MIN_VALUE)
                  .ifPresent(it -> parts.add(it + "=" + HexFormat.of().formatHex(sorted.get(it))));
            },
            RowFormat.INSTANCE);
    TestStreams.of(topology, Instant.ofEpochMilli(arrivalMs)).send("in", input);
    return String.join(" ", parts);
  }

  private static String stateAfter(Processor<Row, Row, Row, Row> processor) {
    return stateAfter(processor, Row.of(), SEVEN);
  }

  @Test
  void frames() {
    assertThat(stateAfter(new RowsFrameProcessor(SUM, OptionalLong.empty(), EXPIRING)))
        .isEqualTo("02040802020e0210");
    assertThat(stateAfter(new RowsFrameProcessor(SUM, OptionalLong.of(1), EXPIRING)))
        .isEqualTo("020408000210 1=0202020e");
    assertThat(
            stateAfter(
                new RangeFrameProcessor(SUM, OptionalLong.empty(), new ExpiringState(null, false))))
        .isEqualTo("02040802020e00");
    assertThat(stateAfter(new RangeFrameProcessor(SUM, OptionalLong.of(9), EXPIRING)))
        .isEqualTo("none 3=0202020e");
  }

  @Test
  void lagAndRanking() {
    assertThat(
            stateAfter(
                new LagProcessor(
                    List.of(new LagProcessor.Call(row -> row.get(0), 1, row -> null)), EXPIRING)))
        .isEqualTo("020408000210 1=0202020e");
    assertThat(
            stateAfter(
                new TopNProcessor(
                    new Ranking(Comparator.comparingInt(Row::size), 2, false), EXPIRING)))
        .isEqualTo("020408000210 1=0202020e");
  }

  @Test
  void anOldRowAlsoStoresTheEndOfItsLifetime() {
    assertThat(
            stateAfter(
                new RowsFrameProcessor(SUM, OptionalLong.empty(), EXPIRING), Row.of(), SEVEN, 4))
        .isEqualTo("02060802020e02120210");
  }

  @Test
  void joins() {
    assertThat(stateAfter(new VersionedTableProcessor(), "k", Row.of("k", null, SEVEN)))
        .isEqualTo("none 3=02020802020e");
    assertThat(
            stateAfter(
                new WindowJoinProcessor(JoinRelType.INNER, Row::equals),
                Row.of(),
                Row.of(SEVEN, null)))
        .isEqualTo("none -1=0202020e");
  }
}
