package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.internal.MemoryBroker;
import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The rules of {@code docs/reference/streams-time.md} for watermarks. An event is its key and its
 * time.
 */
final class WatermarkTest {
  private static final Format<String> TEXT = Format.text();

  private final Topology topology = Topology.of("time");
  private final MemoryCluster cluster = new MemoryCluster(1, "in");

  private Keyed<String, String> keyed() {
    return keyed("in", "by-key");
  }

  private Keyed<String, String> keyed(String topic, String step) {
    return topology.stream(topic, TEXT)
        .timestamps(it -> Instant.ofEpochMilli(Long.parseLong(it.substring(1))))
        .keyBy(step, it -> it.substring(0, 1), TEXT);
  }

  private Windowed<String, String> windows() {
    return keyed()
        .window(Windows.tumbling(Duration.ofSeconds(10)).grace(Duration.ofSeconds(2)))
        .whenClosed();
  }

  private static void count(Windowed<String, String> windows) {
    windows
        .count("counts")
        .changes((it, count) -> it.key() + it.start().getEpochSecond() + "=" + count, TEXT)
        .to("out");
  }

  private void send(int queue, String key, long timeMs) {
    cluster.broker(0).append("in", queue, "", cluster.nowMs, TEXT.encode(key + timeMs));
  }

  private void pass(long ms) {
    cluster.nowMs += ms;
    cluster.settle();
  }

  private long late() {
    return cluster.tasks().stream().mapToLong(it -> it.counts().late()).sum();
  }

  /**
   * Runs events with pauses and delays on their arrival and with restarts, and then again as a
   * backlog.
   */
  private void assertThatAReplayHasTheSameResults() {
    Random random = new Random(7);
    cluster.start(topology, OnPoison.STOP);
    for (int i = 0; i < 300; i++) {
      send(
          random.nextInt(2),
          "abcde".substring(i % 5, i % 5 + 1),
          cluster.nowMs - random.nextInt(25_000));
      cluster.settle();
      pass(random.nextInt(20) == 0 ? 40_000 : random.nextInt(3_000));
      if (random.nextInt(10) == 0) {
        cluster.killAll();
        cluster.start(topology, OnPoison.STOP);
      }
    }
    pass(3_600_000);
    List<String> live = cluster.texts("out").stream().sorted().toList();
    long lateLive = late();
    cluster.reset();
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(cluster.texts("out").stream().sorted().toList()).isNotEmpty().isEqualTo(live);
    assertThat(late()).isEqualTo(lateLive);
  }

  @Test
  void aBusyQueueWithARowOfTheFirstReleaseHoldsTheWatermarkBack() {
    count(windows());
    long quietMs = cluster.nowMs;
    send(0, "a", quietMs - 300_000);
    cluster.nowMs += 60_000;
    long behindMs = cluster.nowMs - 300_000;
    send(1, "b", behindMs);
    commitAsFirstRelease(List.of(oldSource(0, quietMs), oldSource(1, cluster.nowMs)));

    cluster.nowMs += 1_000;
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    send(1, "b", behindMs + 1_000);
    pass(1_000);
    send(1, "b", behindMs + 20_000);
    pass(1_000);
    assertThat(late()).isZero();
    assertThat(cluster.texts("out")).containsExactly("b760=1");
  }

  private void commitAsFirstRelease(List<Commit.Task> tasks) {
    Plan plan = ((TopologyGraph) topology).compile(OnPoison.STOP).plan();
    Layout layout = new Layout("0123abcd", List.of("broker-0"), 4, true);
    MemoryBroker broker = cluster.broker(0);
    broker.open(new Open("time", Optional.of(new Open.Definition(layout, plan))));
    broker.take(
        new Take("time", layout.id(), plan.version(), "old", Take.Wish.SHARE, 10_000, List.of()));
    assertThat(broker.commit(new Commit("time", layout.id(), tasks, List.of(), List.of())))
        .isCompletedWithValue(Commit.Verdict.APPLIED);
    broker.disconnect("old");
  }

  /** Returns a row without a history, after one event that was five minutes old on arrival. */
  private static Commit.Task oldSource(int queue, long activeMs) {
    return new Commit.Task(
        new TaskRow(
            new TaskName("in", queue),
            1,
            1,
            new TaskRow.Progress(Map.of("", 1L), Map.of("", activeMs - 300_000), activeMs),
            new TaskRow.Counts(1, 0, 0),
            StateSize.NONE,
            Optional.empty(),
            ""),
        List.of());
  }

  @Test
  void theSameEventsAreLateInAReplay() {
    count(windows());
    assertThatAReplayHasTheSameResults();
    assertThat(late()).isBetween(10L, 290L);
  }

  @Test
  void timersFireBetweenTheSameEventsInAReplay() {
    Processor<String, String, String, String> collector =
        new Processor<>() {
          @Override
          public void event(String key, String event, Context<String, String> context) {
            context.state(context.state() + event);
            context.scheduleTimer(context.time().plusSeconds(15));
          }

          @Override
          public void timer(String key, Instant due, Context<String, String> context) {
            context.emit(due + " " + context.state());
            context.state(null);
          }
        };
    keyed().process("collected", TEXT, collector, TEXT).to("out");
    assertThatAReplayHasTheSameResults();
  }

  @Test
  void withoutTheClockIdleQueuesArePassedOverAndOnlyEventsCloseWindows() {
    count(windows());
    topology.table("rows", TEXT, TEXT);
    cluster.broker(0).createTopic("rows", 1);
    cluster
        .broker(0)
        .append("rows", 0, "a", cluster.nowMs, TEXT.encode("has the time of the clock"));
    cluster.settings = it -> it.followClock(false);
    cluster.start(topology, OnPoison.STOP);
    send(0, "a", 1_000);
    pass(3_600_000);
    send(0, "a", 2_000);
    pass(3_600_000);
    assertThat(cluster.texts("out")).isEmpty();
    send(0, "a", 12_000);
    cluster.settle();
    assertThat(cluster.texts("out")).containsExactly("a0=2");
  }

  @Test
  void historyThatIsLoadedQueueByQueueIsLateUnlessIdleAfterCoversTheLoad() {
    count(windows());
    send(0, "a", 1_000);
    send(0, "a", 50_000);
    cluster.nowMs += 60_000;
    send(1, "a", 2_000);
    cluster.nowMs += 7_200_000;
    cluster.settings = it -> it.followClock(false);
    cluster.start(topology, OnPoison.STOP);
    pass(3_600_000);
    assertThat(cluster.texts("out")).containsExactly("a0=1");
    assertThat(late()).isOne();

    cluster.reset();
    cluster.settings = it -> it.followClock(false).idleAfter(Duration.ofMinutes(10));
    cluster.start(topology, OnPoison.STOP);
    pass(3_600_000);
    assertThat(cluster.texts("out")).containsExactly("a0=2");
    assertThat(late()).isZero();
  }

  @Test
  void thereIsNoWatermarkBeforeTheFirstEvent() {
    count(windows());
    cluster.start(topology, OnPoison.STOP);
    pass(3_600_000);
    send(0, "a", 1_000);
    pass(29_000);
    send(1, "a", 2_000);
    pass(60_000);
    assertThat(cluster.texts("out")).containsExactly("a0=2");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void aTopicThatIsLoadedAfterIdleAfterIsLateOnAnyNumberOfInstances(int instances) {
    cluster.broker(0).createTopic("other", 2);
    keyed()
        .join(keyed("other", "by-other"), Duration.ofSeconds(1), (one, other) -> one, TEXT)
        .to("out");
    for (String topic : List.of("in", "other")) {
      for (int i = 0; i < 300; i++) {
        cluster
            .broker(0)
            .append(topic, i, "", 0, TEXT.encode("abc".charAt(i % 3) + "" + 1_000 * i));
        cluster.nowMs += 200;
      }
    }
    IntStream.range(0, instances).forEach(it -> cluster.start(topology, OnPoison.STOP));
    pass(3_600_000);
    // The second topic was idle, so its watermark had reached the clock.
    assertThat(cluster.texts("out")).isEmpty();
    assertThat(late()).isEqualTo(300);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aQueueThatLagsHoldsTheWatermarkUnlessTheWatermarkIsPerTopic(boolean perTopic) {
    count(windows());
    cluster.settings = it -> it.watermarkPerTopic(perTopic);
    cluster.start(topology, OnPoison.STOP);
    send(0, "a", 1_000);
    send(1, "a", 50_000);
    pass(1);
    send(0, "a", 2_000);
    pass(60_000);
    assertThat(late()).isEqualTo(perTopic ? 1 : 0);
  }

  @Test
  void aLongBacklogOnSeveralInstancesKeepsTheRowsOfItsQueuesSmall() {
    count(windows());
    for (int i = 0; i < 8_000; i++) {
      send(
          i % 2, "abcde".substring(i % 5, i % 5 + 1), cluster.nowMs - (i % 100 == 99 ? 60_000 : 0));
      cluster.nowMs += 10;
    }
    cluster.start(topology, OnPoison.STOP);
    cluster.start(topology, OnPoison.STOP);
    pass(3_600_000);
    assertThat(late()).isEqualTo(80);
    assertThat(cluster.tasks()).allMatch(it -> it.bytes().length < 500);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void moreTimersThanACommitHoldsFireBeforeTheNextEventOfTheirKey(int instances) {
    Processor<String, String, String, String> processor =
        new Processor<>() {
          @Override
          public void event(String key, String event, Context<String, String> context) {
            context.emit("event");
            for (int i = 1; i <= 1_500 && context.time().toEpochMilli() < 10_000; i++) {
              context.scheduleTimer(context.time().plusMillis(i));
            }
          }

          @Override
          public void timer(String key, Instant due, Context<String, String> context) {
            context.emit("timer");
          }
        };
    keyed()
        .process("timers", TEXT, processor, TEXT)
        .keyBy("again", it -> "a", TEXT)
        .process("copy", TEXT, (key, value, context) -> context.emit(value), TEXT)
        .to("out");
    send(0, "a", 0);
    send(0, "a", 2_000);
    cluster.nowMs += 60_000;
    send(0, "a", cluster.nowMs);
    IntStream.range(0, instances).forEach(it -> cluster.start(topology, OnPoison.STOP));
    pass(1);
    assertThat(cluster.texts("out")).hasSize(3_003).startsWith("event", "event").endsWith("event");
  }

  @Test
  void aStoppedWriterHoldsTheWatermarkAndIsNamed() {
    count(windows());
    AtomicReference<ReadEvents.Writer> writer =
        new AtomicReference<>(new ReadEvents.Writer("in", "cleaner", 1_000_000));
    cluster.network = broker -> withWriter(broker, writer::get);
    StreamsInstance instance = cluster.start(topology, OnPoison.STOP);
    send(0, "a", 1_000_000);
    pass(600_000);
    cluster.settle();
    assertThat(instance.warning())
        .get()
        .asString()
        .contains("waits for application cleaner, which writes topic in");
    send(0, "a", 1_500_000);
    send(1, "a", 1_500_000);
    send(1, "a", 1_001_000);
    cluster.settle();
    writer.set(new ReadEvents.Writer("in", "", Long.MAX_VALUE));
    pass(60_000);
    assertThat(cluster.texts("out")).containsExactly("a1000=2", "a1500=2");
    assertThat(instance.warning()).isEmpty();

    cluster.reset();
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(cluster.texts("out"))
        .as("in a replay, the outage is no idleness")
        .contains("a1500=2");
  }

  private static StreamRequests withWriter(
      StreamRequests broker, Supplier<ReadEvents.Writer> writer) {
    return new FaultyBrokerConnection(broker, FaultyBrokerConnection.Faults.none()) {
      @Override
      public CompletionStage<ReadEvents.Answer> events(ReadEvents request) {
        return super.events(request)
            .thenApply(it ->
                new ReadEvents.Answer(
                    it.nowMs(),
                    it.servingSinceMs(),
                    it.revision(),
                    it.pages(),
                    it.tasks(),
                    it.frontierMs(),
                    List.of(writer.get()),
                    it.frontierSequence()));
      }
    };
  }

  @Test
  void resultsAreNotLateIfAWriterHoldsOneInstanceLongerThanAnother() {
    windows()
        .count("counts")
        .changes((window, count) -> window.key(), TEXT)
        .keyBy("all", it -> it + "-again", TEXT)
        .window(Windows.tumbling(Duration.ofSeconds(10)).grace(Duration.ZERO))
        .whenClosed()
        .count("again")
        .to("out");
    long[] boundsMs = {1_000_000, Long.MAX_VALUE};
    for (int i = 0; i < boundsMs.length; i++) {
      int own = i;
      cluster.network = it -> withWriter(it, () -> new ReadEvents.Writer("in", "", boundsMs[own]));
      cluster.start(topology, OnPoison.STOP);
    }
    cluster.settle();
    "abcdefghijklmnop".chars().forEach(it -> send(it, Character.toString(it), 1_000_000));
    IntStream.range(0, 3).forEach(it -> pass(60_000));
    boundsMs[0] = Long.MAX_VALUE;
    IntStream.range(0, 3).forEach(it -> pass(1_000));
    assertThat(late()).isZero();
    assertThat(cluster.texts("out")).hasSize(16);
  }

  @Test
  void aPartitionStoresTheTimeOfItsEarliestPendingResult() {
    count(windows());
    cluster.start(topology, OnPoison.STOP);
    send(0, "a", 1_000_000);
    cluster.settle();
    assertThat(cluster.tasks().stream().map(it -> it.progress().watermarks().get(TaskRow.PENDING)))
        .containsOnly(null, 1_009_999L);
    pass(60_000);
    assertThat(cluster.tasks())
        .noneMatch(it -> it.progress().watermarks().containsKey(TaskRow.PENDING));
  }

  @Test
  void timersThatSendNothingHoldNoReader() {
    keyed().window(Windows.tumbling(Duration.ofSeconds(10))).count("counts").to("out");
    cluster.start(topology, OnPoison.STOP);
    send(0, "a", 1_000_000);
    cluster.settle();
    assertThat(cluster.tasks())
        .noneMatch(it -> it.progress().watermarks().containsKey(TaskRow.PENDING));
  }

  @Test
  void aLateEventIsNoProblemOfTheInstance() {
    count(windows().late("late"));
    StreamsInstance instance = cluster.start(topology, OnPoison.STOP);
    send(0, "a", cluster.nowMs);
    pass(60_000);
    send(1, "a", 1_060);
    cluster.settle();
    assertThat(cluster.texts("late")).hasSize(1);
    assertThat(instance.warning()).isEmpty();
  }

  @Test
  void aQueueWhoseEventsAreFarBehindIsNamedUntilItIsIdle() {
    count(windows());
    StreamsInstance instance = cluster.start(topology, OnPoison.STOP);
    for (int i = 0; i < 3; i++) {
      send(0, "a", cluster.nowMs);
      send(1, "b", i);
      pass(10_000);
    }
    assertThat(instance.warning())
        .get()
        .asString()
        .contains("waits for queue in@1 on broker-0", "1970-01-01T00:00:00.002Z");
    pass(30_000);
    assertThat(instance.warning()).isEmpty();
  }

  @Test
  void aWrongClockMovesNoWatermarkAndIsNamed() {
    count(windows());
    StreamsInstance instance = cluster.start(topology, OnPoison.STOP);
    send(0, "a", cluster.nowMs);
    cluster.behindMs = -Duration.ofDays(1).toMillis();
    cluster.settle();
    assertThat(cluster.texts("out")).as("the instance is ahead").isEmpty();

    cluster.behindMs = Duration.ofDays(1).toMillis();
    pass(cluster.behindMs);
    cluster.settle();
    assertThat(cluster.texts("out")).as("the broker has jumped").isEmpty();
    assertThat(instance.warning())
        .get()
        .asString()
        .contains("waits for the clock of instance member-1");
  }
}
