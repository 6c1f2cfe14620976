package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.streams.runtime.StateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * The stored format of state ({@code docs/internals/formats/streams.md}). Rows in this format must
 * stay readable.
 */
final class RemoteStateReaderTest {
  private static final Format<String> TEXT = Format.text();

  @Test
  void keysStayInTheirPartitions() {
    assertThat(
            List.of("a", "card-1", "card-2", "/home").stream()
                .map(it -> new StateKey(TEXT.encode(it)).partition(32)))
        .containsExactly(3, 31, 19, 5);
  }

  private static Topology everyKind() {
    Topology topology = Topology.of("stored");
    Keyed<String, String> keyed = topology.stream("in", TEXT).keyBy("k", it -> it, TEXT);
    Duration second = Duration.ofSeconds(1);
    topology.table("t", TEXT, TEXT);
    keyed.average("avg", it -> 2);
    keyed.window(Windows.hopping(second, second).grace(Duration.ZERO)).whenClosed().count("hop");
    keyed.window(Windows.session(second)).aggregate("ses", "", String::concat, TEXT);
    keyed.window(Windows.trailing(second)).max("tra", String::compareTo);
    keyed.leftJoin(
        topology.stream("other", TEXT).keyBy("o", it -> it, TEXT),
        second,
        (one, other) -> one,
        TEXT);
    keyed.process(
        "pro",
        TEXT,
        (key, value, context) -> {
          context.state("s");
          context.scheduleTimer(Instant.ofEpochMilli(1 << 20));
        },
        TEXT);
    return topology;
  }

  @Test
  void rows() {
    MemoryCluster cluster = new MemoryCluster(1, "in", "t");
    cluster.start(everyKind(), OnPoison.STOP);
    cluster.broker(0).append("in", 0, "", 256, TEXT.encode("a"));
    cluster.broker(0).append("t", 0, "a", 0, TEXT.encode("v"));
    cluster.settle();

    assertThat(storedRows(cluster))
        .isEqualTo(
            """
            [00]avg=a -> [0000000000000001]@[00000000000000]
            [00]hop:[0001]a[0080000000000003e88000000000000000] -> [0000000000000001]
            [00]hop@[80000000000003e8]a
            [00]left-join-k--o:[0001]a[0080000000000001008000000000000000] -> a
            [00]left-join-k--o:[0001]a[0280000000000001008000000000000000]
            [00]left-join-k--o@[8000000000002bf9]a
            [00]pro:[0001]a[0080000000000000008000000000000000] -> s
            [00]pro:[0001]a[0180000000001000008000000000000000]
            [00]pro@[8000000000100000]a
            [00]ses:[0001]a[0080000000000001008000000000000100] -> [800402]a
            [00]ses@[8000000000002bf9]a
            [00]table-t=a -> v
            [00]tra:[0001]a[0080000000000001008000000000000000] -> a
            [00]tra:[0001]a[0180000000000001008000000000000000]
            [00]tra@[8000000000002811]a\
            """);
  }

  private static Topology everyTableStep() {
    Topology topology = Topology.of("stored");
    Table<String, String> table = topology.table("t", TEXT, TEXT).expireAfter(Duration.ofDays(1));
    table.groupBy((key, value) -> "g", TEXT).count("grp");
    table.leftJoin("key", table, (left, right) -> left, TEXT);
    table.join("for", table, value -> value, (left, right) -> left, TEXT);
    topology.stream("in", Format.message(TEXT)).keyBy("k", it -> "a", TEXT).latest("msg");
    return topology;
  }

  @Test
  void rowsAndSignaturesOfTableSteps() {
    MemoryCluster cluster = new MemoryCluster(1, "in", "t");
    Topology topology = everyTableStep();
    cluster.start(topology, OnPoison.STOP);
    cluster.broker(0).append("in", 0, "o", 0, TEXT.encode("v"));
    cluster.broker(0).append("t", 0, "a", 0, TEXT.encode("a"));
    cluster.nowMs++;
    cluster.settle();
    assertThat(storedRows(cluster))
        .isEqualTo(
            """
            [00]expiry-table-t:[0001]a[008000000005265c008000000000000000]
            [00]expiry-table-t@[8000000005265c00]a
            [00]for=a -> a
            [00]index[30]-for:[0001]a[0080000000000000008000000000000000] -> a
            [00]index[30]-for:[0001]a[0180000000c1d043308000000000000000] -> [02]aa
            [00]key=a -> a
            [00]keys-for=a -> [0202]a[00]
            [00]merge-for=a -> [000400]a[00]
            [00]msg=a -> [0202]o[00]v
            [00]rows-grp=a -> [0202]g[0202]a
            [00]sides-key:[0001]a[0080000000000000008000000000000000] -> a
            [00]sides-key:[0001]a[0180000000000000008000000000000000] -> a
            [00]table-t=a -> a
            [03]grp=g -> [0231]\
            """);
    assertThat(((TopologyGraph) topology).compatibility().steps())
        .extracting(it -> it.name() + ": " + it.meaning())
        .containsExactly(
            "table-t: table t",
            "expiry-table-t: expiry of table-t",
            "grp: count of groups of table-t",
            "rows-grp: rows in the groups of grp",
            "key: left join of tables table-t and table-t",
            "sides-key: sides of key",
            "index0-for: index of for",
            "index1-for: index of for",
            "index2-for: index of for",
            "merge-for: responses for for",
            "for: join by foreign key table-t and table-t",
            "keys-for: foreign keys of for",
            "k: keys",
            "msg: latest by k");
  }

  @Test
  void whatBrokersCompareStepsWith() {
    assertThat(
            ((TopologyGraph) everyKind())
                .compile(OnPoison.STOP).plan().steps().stream()
                    .map(it -> it.name() + ": " + it.meaning())
                    .collect(Collectors.joining("\n")))
        .isEqualTo(
            """
            k: keys
            table-t: table t
            avg: average by k
            hop: count by k in windows of PT1S, grace PT0S, when closed
            ses: aggregate by k in sessions with gaps of PT1S, grace PT10S
            tra: max by k in trailing windows of PT1S, grace PT10S
            o: keys
            left-join-k--o: left join within PT1S, grace PT10S and PT10S, of k and o
            pro: processor by k\
            """);
  }

  @Test
  void rowsAndSignaturesOfOrderedProcessorsAndMergedSessions() {
    Topology topology = Topology.of("stored");
    Keyed<String, String> keyed = topology.stream("in", TEXT).keyBy("k", it -> it, TEXT);
    Duration second = Duration.ofSeconds(1);
    keyed.inOrder(second).process("ord", TEXT, (key, value, context) -> context.emit(value), TEXT);
    keyed
        .window(Windows.session(second))
        .aggregate("ses", "", String::concat, String::concat, TEXT);
    keyed.process(
        "sor", TEXT, (key, value, context) -> context.sortedState(TEXT).put(-2, "v"), TEXT);
    topology.stateSignature("sor", "own text");
    ((TopologyGraph) topology).storeHints().changelogStores().add("ord");
    MemoryCluster cluster = new MemoryCluster(1, "in");
    cluster.start(topology, OnPoison.STOP);
    cluster.broker(0).append("in", 0, "", 256, TEXT.encode("a"));
    cluster.broker(0).append("in", 0, "", 256, TEXT.encode("a"));
    cluster.settle();
    assertThat(storedRows(cluster).lines().filter(it -> it.startsWith("[00]ord")))
        .as("the changelog")
        .containsExactly(
            "[00]ord[230000000000000000] -> [0202]a[5002000000000000010000000000000000000001]a[02000000000000010000000000000000010001]a");
    cluster.killAll();
    cluster.memoryBytes = 0;
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(storedRows(cluster).lines())
        .containsExactly(
            "[00]ord:[0001]a[0280000000000001008000000000000000] -> a",
            "[00]ord:[0001]a[0280000000000001008000000000000001] -> a",
            "[00]ord@[80000000000004e9]a",
            "[00]ses:[0001]a[0080000000000001008000000000000100] -> aa",
            "[00]ses@[8000000000002bf9]a",
            "[00]sor:[0001]a[037ffffffffffffffe8000000000000000] -> v");
    assertThat(((TopologyGraph) topology).compatibility().steps())
        .extracting(it -> it.name() + ": " + it.meaning())
        .containsExactly(
            "k: keys",
            "ord: processor by k in event-time order, grace PT1S",
            "ses: merging aggregate by k in sessions with gaps of PT1S, grace PT10S",
            "sor: processor by k; own text");
  }

  private static String storedRows(MemoryCluster cluster) {
    ReadState all =
        new ReadState(
            "stored", "", List.of(), List.of(new ReadState.Range(new byte[0], new byte[0], 100)));
    return cluster.broker(0).state(all).toCompletableFuture().join().pages().get(0).rows().stream()
        .map(it -> shown(it.key()) + (it.value().length == 0 ? "" : " -> " + shown(it.value())))
        .collect(Collectors.joining("\n"));
  }

  /**
   * Formats bytes as text: printable characters unchanged, and other bytes in hexadecimal between
   * brackets.
   */
  private static String shown(byte[] bytes) {
    StringBuilder text = new StringBuilder();
    for (byte one : bytes) {
      boolean plain = (one >= 'a' && one <= 'z') || "-=:@".indexOf(one) >= 0;
      text.append(plain ? String.valueOf((char) one) : "[" + HexFormat.of().toHexDigits(one) + "]");
    }
    return text.toString().replace("][", "");
  }
}
