package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The behavior that {@code docs/reference/streams-tables.md} describes. */
final class TableOperatorsTest {
  private static final Format<String> TEXT = Format.text();
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Topology topology = Topology.of("tables");
  private final Table<String, String> left = topology.table("left", TEXT, TEXT);
  private final Table<String, String> right = topology.table("right", TEXT, TEXT);

  private static void record(Table<?, ?> table, String topic) {
    table.changesAndDeletions((key, value) -> key + "=" + value, TEXT).to(topic);
  }

  private Keyed<String, String> events() {
    return topology.stream("in", TEXT).keyBy("by-letter", it -> it.substring(0, 1), TEXT);
  }

  @Test
  void aRowThatStopsPassingAFilterIsDeletedFromLaterTables() {
    Table<String, String> loud =
        left.filter("long", (key, value) -> value.length() > 1)
            .map("loud", (key, value) -> value + "!", TEXT);
    record(loud, "out");
    TestStreams test = TestStreams.of(topology);
    List.of("x", "xx", "y", "z", "yy").forEach(it -> test.send("left", "a", it));
    assertThat(test.get(loud, "a")).contains("yy!");
    test.delete("left", "a");
    assertThat(test.read("out", TEXT)).containsExactly("a=xx!", "a=null", "a=yy!", "a=null");
  }

  @Test
  void joinsOfTablesFollowBothSides() {
    record(left.join("inner", right, (l, r) -> l + r, TEXT), "inner");
    record(left.leftJoin("left", right, (l, r) -> l + r, TEXT), "kept");
    record(left.outerJoin("outer", right, (l, r) -> l + r, TEXT), "outer");
    TestStreams test = TestStreams.of(topology);
    test.send("left", "a", "L");
    test.send("right", "a", "R");
    test.crash();
    test.delete("left", "a");
    test.delete("right", "a");
    assertThat(test.read("inner", TEXT)).containsExactly("a=LR", "a=null");
    assertThat(test.read("kept", TEXT)).containsExactly("a=Lnull", "a=LR", "a=null");
    assertThat(test.read("outer", TEXT)).containsExactly("a=Lnull", "a=LR", "a=nullR", "a=null");
  }

  @Test
  void regroupingSubtractsOldValuesAndDeletesEmptyGroups() {
    record(
        left.groupBy((key, value) -> value.equals("none") ? null : value.substring(0, 1), TEXT)
            .sum("sums", it -> Long.parseLong(it.substring(1))),
        "out");
    TestStreams test = TestStreams.of(topology);
    test.send("left", "a", "x1");
    test.send("left", "b", "x2");
    test.send("left", "b", "x5");
    test.crash();
    test.send("left", "a", "y1");
    test.delete("left", "b");
    test.send("left", "a", "none");
    assertThat(test.read("out", TEXT))
        .containsExactly("x=1", "x=3", "x=6", "x=5", "y=1", "x=null", "y=null");
  }

  @Test
  void aForeignKeyJoinEmitsOneResultWhenARowMoves() {
    Function<String, String> foreignKey = it -> it.equals("none") ? null : it;
    record(left.join("inner", right, foreignKey, (l, r) -> l + r, TEXT), "inner");
    record(left.leftJoin("left", right, foreignKey, (l, r) -> l + r, TEXT), "kept");
    TestStreams test = TestStreams.of(topology);
    test.send("left", "a", "x");
    test.send("right", "x", "1");
    test.send("right", "y", "2");
    test.send("left", "a", "y");
    test.crash();
    test.send("right", "x", "3");
    test.delete("right", "y");
    test.send("left", "a", "none");
    test.send("left", "a", "x");
    test.delete("left", "a");
    assertThat(test.read("inner", TEXT))
        .containsExactly("a=x1", "a=y2", "a=null", "a=x3", "a=null");
    assertThat(test.read("kept", TEXT))
        .containsExactly("a=xnull", "a=x1", "a=y2", "a=ynull", "a=nonenull", "a=x3", "a=null");
  }

  @Test
  void aForeignKeyMayHaveMoreRowsThanOneEventCanProduce() {
    Table<String, String> joined = left.join("joined", right, it -> it, (l, r) -> r, TEXT);
    MemoryCluster cluster = new MemoryCluster(1, "left", "right");
    StreamsInstance instance = cluster.start(topology, OnPoison.STOP);
    TableQuery<String, String> query =
        ((TableNode<String, String>) joined).query(instance::queries);
    int rows = 5_000;
    IntStream.range(0, rows)
        .forEach(it -> cluster.broker(0).append("left", it, "k" + it, 0, TEXT.encode("x")));
    cluster.settle();
    cluster.nowMs++;
    cluster.broker(0).append("right", 0, "x", 0, TEXT.encode("new"));
    cluster.nowMs++;
    cluster.settle();
    assertThat(cluster.stops()).isEmpty();
    assertThat(query.page(2 * rows).rows().values()).hasSize(rows).containsOnly("new");
    IntStream.range(0, rows)
        .forEach(it -> cluster.broker(0).append("left", it, "k" + it, 0, new byte[0]));
    cluster.broker(0).append("right", 0, "x", 0, new byte[0]);
    cluster.nowMs++;
    cluster.settle();
    assertThat(cluster.broker(0).size().rows()).isZero();
  }

  @Test
  void aTableCanReferToItself() {
    Table<String, String> chiefs =
        left.join("chiefs", left, it -> it, (boss, above) -> above, TEXT);
    TestStreams test = TestStreams.of(topology);
    test.send("left", "ann", "ann");
    test.send("left", "bob", "ann");
    test.send("left", "ann", "cy");
    assertThat(test.scan(chiefs, 10)).containsExactly(entry("bob", "cy"));
  }

  @Test
  void aTableTakesItsKeyFromTheValueAndDeletesMarkedRows() {
    Table<String, String> rows =
        topology
            .table("rows", it -> it.substring(0, 1), TEXT, TEXT)
            .deleteWhen(it -> it.endsWith("-"));
    rows.to("out");
    TestStreams test = TestStreams.of(topology);
    List.of("a1", "b1", "c1", "a2", "b-").forEach(it -> test.send("rows", it));
    test.delete("rows", "c");
    assertThat(test.scan(rows, 10)).containsExactly(entry("a", "a2"));
    assertThat(test.results("out", TEXT))
        .filteredOn(it -> it.value().isEmpty())
        .extracting(TestStreams.Result::key)
        .containsExactly("b", "c");
  }

  @Test
  void eventsAndValuesDeleteTheKeysOfAggregates() {
    Keyed<String, String> events = events();
    record(events.deleteOn(it -> it.endsWith("-")).count("counts"), "counts");
    record(events.count("cycle").deleteWhen(it -> it == 2), "cycle");
    Table<String, String> latest = events.latest("latest");
    TestStreams test = TestStreams.of(topology);
    List.of("a-", "a1", "a2", "a-", "a3").forEach(it -> test.send("in", "a", it));
    assertThat(test.read("counts", TEXT)).containsExactly("a=1", "a=2", "a=null", "a=1");
    assertThat(test.read("cycle", TEXT)).containsExactly("a=1", "a=null", "a=1", "a=null", "a=1");
    assertThat(test.get(latest, "a")).contains("a3");
  }

  @Test
  void anExpiredKeyLeavesLaterTablesAlsoAfterACrash() {
    Table<String, Long> counts = events().count("counts").expireAfter(MINUTE);
    record(
        counts
            .filter("all", (key, count) -> true)
            .groupBy((key, count) -> "keys", TEXT)
            .count("keys"),
        "out");
    TestStreams test = TestStreams.of(topology);
    test.send("in", "a");
    test.send("in", "b");
    test.advance(Duration.ofSeconds(40));
    test.send("in", "a");
    test.crash();
    test.advance(Duration.ofSeconds(40));
    assertThat(test.scan(counts, 10)).containsExactly(entry("a", 2L));
    test.advance(MINUTE);
    assertThat(test.read("out", TEXT))
        .containsExactly("keys=1", "keys=2", "keys=2", "keys=1", "keys=null");
  }

  @Test
  void aKeyExpiresBeforeALaterEventEvenIfItsTimerHasNotFired() {
    record(events().count("counts").expireAfter(Duration.ofSeconds(1)), "out");
    TestStreams test = TestStreams.of(topology);
    test.send("in", "a");
    test.advance(Duration.ofSeconds(1));
    test.send("in", "a");
    assertThat(test.read("out", TEXT)).containsExactly("a=1", "a=null", "a=1");
  }

  @Test
  void deletionsThatWouldBeIgnoredOrCorruptAResultAreRefused() {
    Keyed<String, String> events = events();
    Table<String, String> mapped = left.map("mapped", (key, value) -> value, TEXT);
    assertThatThrownBy(() -> left.expireAfter(MINUTE)).hasMessageContaining("before other steps");
    assertThatThrownBy(() -> mapped.deleteWhen(it -> true)).hasMessageContaining("use filter()");
    assertThatThrownBy(() -> events.deleteOn(it -> true).window(Windows.tumbling(MINUTE)))
        .hasMessageContaining("without windows");
    assertThatThrownBy(() ->
            events.window(Windows.tumbling(MINUTE)).count("windows").filter("some", (k, n) -> true))
        .hasMessageContaining("call changes()");
  }
}
