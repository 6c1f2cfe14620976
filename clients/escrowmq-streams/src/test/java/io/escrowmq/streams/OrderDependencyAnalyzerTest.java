package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.internal.MemoryBroker;
import io.escrowmq.streams.internal.OrderDependencyAnalyzer;
import io.escrowmq.streams.runtime.StateKey;
import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The arrival order in backlogs, at its limits, and with the state of earlier releases. */
final class OrderDependencyAnalyzerTest {
  private static final Format<String> TEXT = Format.text();

  private final Topology topology = Topology.of("order");
  private final MemoryCluster cluster = new MemoryCluster(1, "prices", "sales");

  private void joinPrices() {
    topology.stream("sales", TEXT)
        .keyBy("by-article", it -> "tea", TEXT)
        .join(topology.table("prices", TEXT, TEXT), (sale, price) -> sale + "=" + price, TEXT)
        .to("bills");
  }

  private void send(String topic, int queue, String key, String body) {
    cluster.broker(0).append(topic, queue, key, cluster.nowMs, TEXT.encode(body));
    cluster.nowMs++;
  }

  @Test
  void aLongBacklogMeetsTheRowsOfItsTimeOnOneInstanceAndOnTwo() {
    joinPrices();
    int sales = 25_000; // more than the sources may run ahead
    for (int i = 0; i < sales; i++) {
      if (i % 100 == 0) {
        send("prices", i / 100, "tea", "" + i / 100);
      }
      send("sales", i, "", "" + i);
    }
    for (int instances = 1; instances <= 2; instances++) {
      IntStream.range(0, instances).forEach(it -> cluster.start(topology, OnPoison.STOP));
      cluster.settle();
      assertThat(cluster.texts("bills"))
          .isEqualTo(IntStream.range(0, sales).mapToObj(it -> it + "=" + it / 100).toList());
      cluster.reset();
    }
  }

  @Test
  void moreEventsOfOneMillisecondThanACommitHoldsKeepTheirOrder() {
    joinPrices();
    send("prices", 0, "tea", "1");
    cluster.network =
        broker ->
            new FaultyBrokerConnection(broker, FaultyBrokerConnection.Faults.none()) {
              @Override
              public CompletionStage<ReadEvents.Answer> events(ReadEvents request) {
                return super.events(request)
                    .thenApply(OrderDependencyAnalyzerTest::withoutSequences);
              }
            };
    IntStream.range(0, 9_000)
        .forEach(it -> cluster.broker(0).append("sales", 1, "", 0, TEXT.encode("" + it)));
    cluster.broker(0).append("prices", 1, "tea", 0, TEXT.encode("2"));
    cluster.nowMs++;
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(cluster.texts("bills"))
        .as("within a millisecond, tables go first")
        .isEqualTo(IntStream.range(0, 9_000).mapToObj(it -> it + "=2").toList());
  }

  /**
   * Removes the sequence numbers from a response, because a real server does not order the messages
   * of one millisecond.
   */
  private static ReadEvents.Answer withoutSequences(ReadEvents.Answer answer) {
    List<ReadEvents.Page> pages =
        answer.pages().stream()
            .map(page ->
                new ReadEvents.Page(
                    page.first(),
                    page.end(),
                    PackedEvents.of(
                        IntStream.range(0, page.events().count())
                            .mapToObj(page.events()::get)
                            .map(it ->
                                new ReadEvents.Event(
                                    it.bornMs(), it.storedMs(), 0, it.key(), it.route(), it.body()))
                            .toList())))
            .toList();
    return new ReadEvents.Answer(
        answer.nowMs(), answer.servingSinceMs(), answer.revision(), pages, answer.tasks());
  }

  @Test
  void aParkedPartitionKeepsItsPlaceAmongEventsThatWereTakenOutOfOffsetOrder() {
    AtomicReference<String> poison = new AtomicReference<>("5");
    topology.stream("sales", TEXT)
        .keyBy("all", it -> "k", TEXT)
        .reduce(
            "all-sales",
            (all, one) -> {
              assertThat(one).isNotEqualTo(poison.get());
              return all + one;
            })
        .to("out");
    cluster.start(topology, OnPoison.STOP);
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    IntStream.range(0, 10).forEach(it -> send("sales", it, "", "" + it));
    cluster.settle();
    assertThat(cluster.texts("out")).last().isEqualTo("01234");

    poison.set("");
    cluster.killAll();
    cluster.broker(0).resume(false);
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(cluster.texts("out")).last().isEqualTo("0123456789");
  }

  @Test
  void stateAndEventsInTransitOfTheFirstReleaseAreKept() {
    joinPrices();
    Plan now = ((TopologyGraph) topology).compile(OnPoison.STOP).plan();
    Plan old =
        new Plan(
            now.inputs(),
            now.outputs(),
            now.steps(),
            now.description().replace(OrderDependencyAnalyzer.DESCRIPTION, ""),
            now.drawing());
    assertThat(old.version()).as("older instances release their tasks").isNotEqualTo(now.version());
    MemoryBroker broker = cluster.broker(0);
    send("prices", 0, "tea", "300");
    send("sales", 0, "", "old");
    broker.open(
        new Open(
            "order",
            Optional.of(
                new Open.Definition(new Layout("0123abcd", List.of("broker-0"), 4, true), old))));
    broker.take(
        new Take("order", "0123abcd", old.version(), "old", Take.Wish.SHARE, 10_000, List.of()));
    int partition = new StateKey(TEXT.encode("tea")).partition(4);
    byte[] row = TEXT.encode((char) partition + "table-prices=tea");
    // The key "tea", offset 0 of sales@0 on broker-0, and the value "old".
    byte[] inTransit =
        HexFormat.of()
            .parseHex("06746561" + "0a73616c6573" + "00" + "1062726f6b65722d30" + "00" + "6f6c64");
    List<Commit.Task> tasks =
        List.of(
            oldTask(new TaskName("prices", 0), List.of()),
            oldTask(new TaskName("sales", 0), List.of()),
            oldTask(
                TaskName.partition(partition),
                List.of(new Commit.Change(row, false, TEXT.encode("300"), Commit.Change.ABSENT))));
    assertThat(
            broker.commit(
                new Commit(
                    "order",
                    "0123abcd",
                    tasks,
                    List.of(new Commit.Output("by-article", true, partition, "", 0, inTransit)),
                    List.of())))
        .isCompletedWithValue(Commit.Verdict.APPLIED);
    broker.disconnect("old");

    send("sales", 1, "", "next");
    send("prices", 0, "tea", "400");
    send("sales", 0, "", "last");
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(cluster.texts("bills")).containsExactly("old=300", "next=300", "last=400");
  }

  private Commit.Task oldTask(TaskName name, List<Commit.Change> changes) {
    TaskRow.Progress progress =
        name.isPartition()
            ? new TaskRow.Progress(Map.of(), Map.of(), cluster.nowMs)
            : new TaskRow.Progress(
                Map.of("", 1L),
                Map.of("", cluster.nowMs - 2, "(arrival)", cluster.nowMs - 3),
                cluster.nowMs);
    return new Commit.Task(
        new TaskRow(
            name,
            1,
            1,
            progress,
            new TaskRow.Counts(1, 0, 0),
            StateSize.NONE,
            Optional.empty(),
            ""),
        changes);
  }

  @Test
  void aMessageWithManyResultsContinuesAfterACrashWhereItStopped() {
    topology.stream("sales", TEXT)
        .flatMap(it -> IntStream.range(0, 5_000).mapToObj(i -> it + i).toList(), TEXT)
        .to("out");
    send("sales", 0, "", "a");
    while (cluster.texts("out").size() < 5_000) {
      int before = cluster.texts("out").size();
      cluster.killAll();
      StreamsInstance.Worker worker = cluster.start(topology, OnPoison.STOP).workers().get(0);
      for (int step = 0; step < 20 && cluster.texts("out").size() == before; step++) {
        cluster.step(worker);
      }
      assertThat(cluster.texts("out").size() - before).isBetween(1, 1_900);
    }
    cluster.settle();
    assertThat(cluster.texts("out"))
        .isEqualTo(IntStream.range(0, 5_000).mapToObj(it -> "a" + it).toList());
  }

  @Test
  void aStartTimeSkipsEventsButNoRowsAndAppliesOnlyOnce() {
    joinPrices();
    send("prices", 0, "tea", "300");
    send("sales", 0, "", "skipped");
    Instant start = Instant.ofEpochMilli(cluster.nowMs);
    send("sales", 0, "", "first");
    cluster.settings = it -> it.startFrom(start);
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    cluster.killAll();
    send("sales", 1, "", "second");
    cluster.settings = Streams.Builder::startFromNow;
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(cluster.texts("bills")).containsExactly("first=300", "second=300");

    cluster.reset();
    cluster.start(topology, OnPoison.STOP);
    send("sales", 0, "", "third");
    cluster.settle();
    assertThat(cluster.texts("bills")).containsExactly("third=300");
  }

  @Test
  void instancesTakeOverAgainWhenACanaryHasStopped() {
    topology.stream("sales", TEXT).to("out");
    Topology canary = Topology.of("order");
    canary.stream("sales", TEXT).filter(it -> false).to("out");
    StreamsInstance old = cluster.start(topology, OnPoison.STOP);
    cluster.start(canary, OnPoison.STOP);
    cluster.settle();
    cluster.nowMs += 60_000;
    old.connectNewBrokers();
    cluster.settle();
    assertThat(old.tasks()).as("while the canary runs").isEmpty();

    cluster.lose("member-2");
    cluster.instances.remove("member-2");
    send("sales", 0, "", "a");
    old.connectNewBrokers();
    cluster.settle();
    assertThat(cluster.texts("out")).containsExactly("a");
    assertThat(old.lastError()).isEmpty();
  }
}
