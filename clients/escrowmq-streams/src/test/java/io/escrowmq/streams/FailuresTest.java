package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.streams.internal.MemoryBroker;
import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Failing events, batches that are too large for a commit, and missing or changed brokers, messages
 * and topologies.
 */
final class FailuresTest {
  private static final Format<String> TEXT = Format.text();

  private final Topology topology = Topology.of("failures");
  private boolean broken = true;

  /** The count has changed by the time that the sum fails. */
  private Table<String, Long> countAndSum() {
    Keyed<String, String> keyed =
        topology.stream("in", TEXT).keyBy("by-letter", it -> it.substring(0, 1), TEXT);
    Table<String, Long> counts = keyed.count("counts");
    counts.changes().to("out");
    keyed.sum("sums", it -> broken ? Long.parseLong(it.substring(1)) : 0);
    return counts;
  }

  private static void sendAll(TestStreams test, String... events) {
    test.together(() -> List.of(events).forEach(it -> test.send("in", "one queue", it)));
  }

  @Test
  void aFailingEventParksItsPartitionForEverybodyAndOthersGoOn() {
    Table<String, Long> counts = countAndSum();
    TestStreams test = TestStreams.of(topology);
    assertThatThrownBy(() -> sendAll(test, "a1", "a?", "a3", "b1"))
        .isInstanceOf(StreamsException.class)
        .hasMessageContainingAll(
            "is parked", "step sums", "offset 1 of topic in", "NumberFormatException");
    test.crash();
    sendAll(test, "a4", "b2");
    assertThat(test.scan(counts, 9)).isEqualTo(Map.of("a", 1L, "b", 2L));
    assertThat(test.tasks().stream().filter(it -> it.parkReason().isPresent()).map(Task::lag))
        .containsExactly(3L);

    broken = false;
    test.resume(false);
    assertThat(test.scan(counts, 9)).isEqualTo(Map.of("a", 4L, "b", 2L));
  }

  @Test
  void anOperatorSkipsOneEventAndNoOther() {
    Table<String, Long> counts = countAndSum();
    TestStreams test = TestStreams.of(topology);
    assertThatThrownBy(() -> sendAll(test, "a?", "a2", "a!", "a4"))
        .hasMessageContaining("offset 0");
    assertThatThrownBy(() -> test.resume(false)).hasMessageContaining("offset 0");
    assertThatThrownBy(() -> test.resume(true)).hasMessageContaining("offset 2");
    test.resume(true);
    assertThat(test.get(counts, "a")).contains(2L);
    assertThat(test.tasks().stream().mapToLong(Task::failed).sum()).isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource(names = {"SKIP", "DEAD_LETTER"})
  void anEventThatIsGivenUpLeavesNothingBehind(OnPoison poison) {
    countAndSum();
    TestStreams test = TestStreams.of(topology, Instant.EPOCH, poison);
    sendAll(test, "a1", "a?", "", "a3");
    assertThat(test.read("out", Format.longs())).containsExactly(1L, 2L);
    assertThat(test.tasks().stream().mapToLong(Task::failed).sum()).isEqualTo(2);
    assertThat(test.deadLetters()).hasSize(poison == OnPoison.SKIP ? 0 : 2);
  }

  @Test
  void whatFailsOnlyTwiceCountsOnce() {
    AtomicInteger calls = new AtomicInteger();
    topology.stream("in", TEXT).map(it -> calls.incrementAndGet() < 3 ? null : it, TEXT).to("out");
    TestStreams test = TestStreams.of(topology);
    test.send("in", "x");
    assertThat(test.read("out", TEXT)).containsExactly("x");
  }

  @Test
  void aKeyThatIsNullOrTooLongFailsItsEventButAnEmptyKeyDoesNot() {
    topology.stream("in", TEXT)
        .keyBy("by-text", it -> it.equals("null") ? null : it, TEXT)
        .count("counts")
        .to("out");
    TestStreams test = TestStreams.of(topology, Instant.EPOCH, OnPoison.DEAD_LETTER);
    List.of("null", "", "k".repeat(513), "line\nbreak", "k".repeat(512))
        .forEach(it -> test.send("in", it));
    assertThat(test.deadLetters())
        .satisfiesExactly(
            it -> assertThat(it).contains("the key of by-text is null"),
            it -> assertThat(it).contains("not 513"),
            it -> assertThat(it).contains("must be UTF-8 text without control characters"));
    assertThat(test.read("out", Format.longs())).containsExactly(1L, 1L);
  }

  @Test
  void aTimerThatFailsParksItsTaskOrIsSkippedAlone() {
    topology.stream("in", TEXT)
        .keyBy("by-text", it -> it, TEXT)
        .window(Windows.tumbling(Duration.ofSeconds(1)))
        .whenClosed()
        .count("counts")
        .changes((window, count) -> 10 / (count - 1), Format.longs())
        .to("out");
    TestStreams test = TestStreams.of(topology, Instant.EPOCH, OnPoison.DEAD_LETTER);
    test.send("in", "a");
    test.advance(Duration.ofSeconds(1));
    sendAll(test, "a", "a");
    assertThatThrownBy(() -> test.advance(Duration.ofMinutes(1)))
        .hasMessageContainingAll("a timer of partition", "by zero");
    test.resume(true);
    assertThat(test.read("out", Format.longs())).containsExactly(10L);
  }

  @Test
  void aCycleThatIsTooLargeIsDoneWithFewerEventsAndAnEventThatIsInSeveralCommits() {
    Table<Long, Long> counts =
        topology.stream("in", Format.longs())
            .flatMap(it -> LongStream.range(0, it).boxed().toList(), Format.longs())
            .keyBy("by-number", it -> it, Format.longs())
            .count("counts");
    counts.changes().to("out");
    TestStreams test = TestStreams.of(topology, Instant.EPOCH, OnPoison.DEAD_LETTER);
    test.together(() ->
        LongStream.of(1_900, 1_900, 4_001, 100_001, 1_900, 5).forEach(it -> test.send("in", it)));
    assertThat(test.read("out", Format.longs())).hasSize(3 * 1_900 + 4_001 + 5);
    assertThat(test.scan(counts, 5_000))
        .hasSize(4_001)
        .containsEntry(4L, 5L)
        .containsEntry(1_899L, 4L)
        .containsEntry(1_900L, 1L)
        .containsEntry(4_000L, 1L);
    assertThat(test.scan(counts, 7)).hasSize(7);
    assertThat(test.deadLetters())
        .singleElement()
        .asString()
        .contains("a single message produces more than 100000 results");
  }

  @Test
  void largeMessagesGoInSeveralCommitsAndLargeStateFails() {
    Stream<byte[]> bodies = topology.stream("in", Format.bytes());
    bodies.to("out");
    topology.stream("state", Format.bytes())
        .keyBy("all", it -> "k", TEXT)
        .reduce("last", (old, next) -> next);
    TestStreams test = TestStreams.of(topology, Instant.EPOCH, OnPoison.DEAD_LETTER);
    test.together(() -> IntStream.range(0, 5).forEach(it -> test.send("in", new byte[3 << 20])));
    test.send("state", new byte[(256 << 10) + 1]);
    assertThat(test.results("out", Format.bytes())).hasSize(5);
    assertThat(test.deadLetters())
        .singleElement()
        .asString()
        .contains("a value in last has 262145 bytes");
  }

  @Test
  void moreTimersThanMemoryHoldsAllFire() {
    topology.stream("in", TEXT)
        .keyBy("by-text", it -> it, TEXT)
        .window(Windows.tumbling(Duration.ofSeconds(1)))
        .whenClosed()
        .count("counts")
        .changes()
        .to("out");
    TestStreams test = TestStreams.of(topology);
    test.together(() -> IntStream.range(0, 18_000).forEach(it -> test.send("in", "k" + it)));
    test.advance(Duration.ofMinutes(1));
    assertThat(test.read("out", Format.longs())).hasSize(18_000).containsOnly(1L);
  }

  @Test
  void aWindowThatIsClosedStaysSoWhileThoseOfOtherKeysAwaitTheirTurn() {
    topology.stream("in", TEXT)
        .keyBy("by-text", it -> it, TEXT)
        .window(Windows.tumbling(Duration.ofSeconds(1)))
        .whenClosed()
        .count("counts")
        .changes()
        .to("out");
    MemoryCluster cluster = new MemoryCluster(1, "in");
    StreamsInstance.Worker worker = cluster.start(topology, OnPoison.STOP).workers().get(0);
    Runnable sendAll =
        () ->
            IntStream.range(0, 6_000)
                .forEach(
                    it -> cluster.broker(0).append("in", 0, "", 1_000_000, TEXT.encode("k" + it)));
    sendAll.run();
    cluster.settle();
    cluster.nowMs += 60_000;
    for (int step = 0; step < 100 && cluster.texts("out").isEmpty(); step++) {
      cluster.step(worker);
    }
    assertThat(cluster.texts("out")).hasSizeBetween(1, 5_999);
    sendAll.run();
    cluster.settle();
    assertThat(cluster.texts("out")).hasSize(6_000);
  }

  @Test
  void stateDoesNotGrowWithABacklog() {
    topology.stream("in", TEXT)
        .keyBy("by-text", it -> it, TEXT)
        .window(Windows.trailing(Duration.ofMillis(1)).grace(Duration.ZERO))
        .count("counts");
    MemoryCluster cluster = new MemoryCluster(1);
    cluster.broker(0).createTopic("in", 1);
    IntStream.range(0, 30_000)
        .forEach(it -> cluster.broker(0).append("in", 0, "", it, TEXT.encode("k" + it % 9)));
    StreamsInstance.Worker worker = cluster.start(topology, OnPoison.STOP).workers().get(0);
    for (int step = 0; step < 200; step++) {
      cluster.step(worker);
      assertThat(cluster.broker(0).size().rows()).isLessThan(8_000);
    }
    assertThat(cluster.tasks().get(0).counts().events()).isEqualTo(30_000);
  }

  @Test
  void aCycleGoesOnThroughABacklogAndSendsOnlyTheLastCounts() {
    topology.stream("in", TEXT).keyBy("by-text", it -> it, TEXT).count("counts").to("out");
    MemoryCluster cluster = new MemoryCluster(1, "in");
    IntStream.range(0, 30_000)
        .forEach(it -> cluster.broker(0).append("in", 0, "", 0, TEXT.encode("k" + it % 3)));
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(cluster.texts("out")).containsExactly("10000", "10000", "10000");
  }

  @Test
  void anInstanceWaitsForABrokerThatCameLaterAndIsAway() {
    Topology counting = version("in", it -> it.count("counts").to("out"));
    MemoryCluster cluster = new MemoryCluster(1, "in");
    cluster.start(counting, OnPoison.STOP);
    cluster.killAll();
    cluster.brokers.add(new MemoryBroker("later", () -> Instant.EPOCH));
    cluster.broker(1).createTopic("in", 1);
    cluster.broker(1).append("in", 0, "", 0, TEXT.encode("a"));
    cluster.start(counting, OnPoison.STOP);
    cluster.settle();
    assertThat(cluster.texts("out")).containsExactly("1");
    cluster.killAll();
    cluster.brokers.remove(1);
    StreamsInstance without = cluster.start(counting, OnPoison.STOP);
    cluster.settle();
    assertThat(without.lastError()).get().asString().contains("no name server knows broker later");
  }

  @Test
  void messagesThatWereDeletedUnreadParkTheTaskUntilAnOperatorGivesThemUp() {
    topology.stream("in", TEXT).to("out");
    MemoryCluster cluster = new MemoryCluster(1, "in");
    cluster.start(topology, OnPoison.SKIP);
    cluster.settle();
    cluster.broker(0).append("in", 0, "", 0, TEXT.encode("lost"));
    cluster.broker(0).deleteMessages("in");
    cluster.broker(0).append("in", 0, "", 0, TEXT.encode("kept"));
    cluster.settle();
    assertThat(cluster.stops())
        .singleElement()
        .asString()
        .contains("offset 0 of topic in, queue 0", "deleted before they were read");
    assertThat(cluster.texts("out")).isEmpty();
    cluster.broker(0).resume(true);
    cluster.settle();
    assertThat(cluster.texts("out")).containsExactly("kept");
  }

  @Test
  void eventsWaitForATableWhoseTopicIsMissing() {
    topology.stream("in", TEXT)
        .keyBy("by-text", it -> it, TEXT)
        .leftJoin(topology.table("names", TEXT, TEXT), (event, name) -> event + " " + name, TEXT)
        .to("out");
    MemoryCluster cluster = new MemoryCluster(2, "in");
    cluster.start(topology, OnPoison.STOP);
    cluster.broker(0).append("in", 0, "", 0, TEXT.encode("a"));
    cluster.settle();
    assertThat(cluster.texts("out")).isEmpty();
    cluster.broker(1).createTopic("names", 1);
    cluster.broker(1).append("names", 0, "a", 0, TEXT.encode("Ann"));
    cluster.settle();
    assertThat(cluster.texts("out")).containsExactly("a Ann");
  }

  @Test
  void aBrokersClockThatIsAheadOfTheInstancesClosesNoWindow() {
    topology.stream("in", TEXT)
        .keyBy("by-text", it -> it, TEXT)
        .window(Windows.tumbling(Duration.ofHours(1)))
        .whenClosed()
        .count("counts")
        .changes()
        .to("out");
    MemoryCluster cluster = new MemoryCluster(1, "in");
    cluster.start(topology, OnPoison.STOP);
    cluster.broker(0).append("in", 0, "", cluster.nowMs, TEXT.encode("a"));
    cluster.settle();
    cluster.behindMs = Duration.ofDays(10).toMillis();
    cluster.nowMs += cluster.behindMs;
    cluster.settle();
    assertThat(cluster.texts("out")).isEmpty();
    cluster.behindMs = 0;
    cluster.settle();
    assertThat(cluster.texts("out")).containsExactly("1");
  }

  @Test
  void anEventThatCameWhileTheBrokersClockWasAheadMakesNoLaterOneLateAndKeepsNoWindowOpen() {
    topology.stream("in", TEXT)
        .keyBy("by-text", it -> it, TEXT)
        .window(Windows.tumbling(Duration.ofHours(1)))
        .whenClosed()
        .count("counts")
        .changes()
        .to("out");
    MemoryCluster cluster = new MemoryCluster(1, "in");
    cluster.start(topology, OnPoison.STOP);
    cluster.behindMs = Duration.ofDays(10).toMillis();
    cluster.nowMs += cluster.behindMs;
    cluster.broker(0).append("in", 0, "", cluster.nowMs, TEXT.encode("ahead"));
    cluster.broker(0).append("in", 1, "", cluster.nowMs, TEXT.encode("ahead"));
    cluster.settle();
    cluster.nowMs -= cluster.behindMs;
    cluster.behindMs = 0;

    cluster.broker(0).append("in", 0, "", cluster.nowMs, TEXT.encode("in time"));
    cluster.settle();
    cluster.nowMs += Duration.ofHours(2).toMillis();
    cluster.settle();
    assertThat(cluster.texts("out")).containsExactly("1");
  }

  private static Topology version(String topic, Consumer<Keyed<String, String>> steps) {
    Topology version = Topology.of("failures");
    steps.accept(version.stream(topic, TEXT).keyBy("by-text", it -> it, TEXT));
    return version;
  }

  @Test
  void aNewVersionKeepsTheStateAndTakesOverFromTheOldOne() {
    MemoryCluster cluster = new MemoryCluster(1, "in");
    StreamsInstance old =
        cluster.start(version("in", it -> it.count("counts").to("out")), OnPoison.STOP);
    cluster.broker(0).append("in", 0, "", 0, TEXT.encode("a"));
    cluster.settle();
    cluster.start(
        version(
            "in",
            it -> {
              it.count("more").to("more");
              it.count("counts").to("out");
            }),
        OnPoison.STOP);
    cluster.broker(0).append("in", 0, "", 0, TEXT.encode("a"));
    cluster.settle();
    assertThat(cluster.texts("out")).containsExactly("1", "2");
    assertThat(cluster.texts("more")).containsExactly("1");
    assertThat(old.tasks()).isEmpty();
    assertThat(old.lastError()).get().asString().contains("another topology has started");
  }

  @Test
  void aReplacedInstanceDoesNotTellItsTopologyToANewBroker() {
    MemoryCluster cluster = new MemoryCluster(1, "in");
    StreamsInstance old = cluster.start(version("in", it -> it.count("counts")), OnPoison.STOP);
    StreamsInstance next =
        cluster.start(version("in", it -> it.count("more").to("more")), OnPoison.STOP);
    cluster.settle();
    cluster.brokers.add(new MemoryBroker("later", () -> Instant.EPOCH));
    cluster.broker(1).createTopic("in", 1);
    cluster.broker(1).append("in", 0, "", 0, TEXT.encode("a"));
    assertThat(next.connectNewBrokers()).hasSize(1);
    assertThat(old.connectNewBrokers()).isEmpty();
    cluster.settle();
    assertThat(cluster.texts("more")).containsExactly("1");
  }

  @Test
  void aFunctionThatHangsForFiveMinutesLetsItsLeaseEnd() {
    MemoryCluster cluster = new MemoryCluster(1, "in");
    AtomicInteger takes = new AtomicInteger();
    cluster.network =
        broker ->
            new FaultyBrokerConnection(broker, FaultyBrokerConnection.Faults.none()) {
              @Override
              public CompletionStage<Take.Answer> take(Take request) {
                takes.incrementAndGet();
                return super.take(request);
              }
            };
    List<String> renewals = new ArrayList<>();
    topology.stream("in", TEXT)
        .filter(event -> {
          for (int minutes : new int[] {4, 2}) {
            cluster.steadyMs += Duration.ofMinutes(minutes).toMillis();
            takes.set(0);
            cluster.workers().get(0).renewLease();
            renewals.add(
                takes.get() + " " + cluster.instances.get("member-1").lastError().orElse("well"));
          }
          return true;
        })
        .to("out");
    cluster.broker(0).append("in", 0, "", 0, TEXT.encode("a"));
    StreamsInstance instance = cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(renewals)
        .containsExactly(
            "1 well",
            "0 a function has not returned for five minutes, so the tasks on broker-0 are"
                + " released to other instances");
    assertThat(instance.lastError()).isEmpty();
  }

  @Test
  void aVersionThatWouldMisreadTheStateIsRefusedAlsoAfterOneThatLacksTheStep() {
    MemoryCluster cluster = new MemoryCluster(1, "in");
    cluster.start(version("in", it -> it.count("counts")), OnPoison.STOP);
    cluster.start(version("in", it -> it.count("other")), OnPoison.STOP);
    assertThatThrownBy(() ->
            cluster.start(version("in", it -> it.sum("counts", String::length)), OnPoison.STOP))
        .hasMessageContaining(
            "has stored state for 'count by by-text', but this topology defines the step as"
                + " 'sum by by-text'");
    assertThatThrownBy(
            () -> cluster.start(version("elsewhere", it -> it.count("counts")), OnPoison.STOP))
        .hasMessageContaining("it may be a different application");
  }

  @Test
  void aBrokerThatHasLostItsPartIsNoticed() {
    Topology counting = version("in", it -> it.count("counts"));
    MemoryCluster cluster = new MemoryCluster(2, "in");
    cluster.start(counting, OnPoison.STOP);
    cluster.killAll();
    cluster.brokers.set(0, new MemoryBroker("broker-0", () -> Instant.EPOCH));
    assertThatThrownBy(() -> cluster.start(counting, OnPoison.STOP))
        .hasMessageContaining("broker broker-0 does not have the state");
  }
}
