package io.escrowmq.broker.delays;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.ManualScheduler;
import io.escrowmq.broker.delays.CountingHoldStorage.Hold;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.writes.BrokerWrites;
import io.escrowmq.broker.writes.ScheduledHold;
import io.escrowmq.broker.writes.WrittenHold;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DelayedDeliveryTest {

  private final ManualTimeSource time = new ManualTimeSource();
  private final ManualScheduler scheduler = new ManualScheduler(time);
  private final long midnightMs = time.nowMs() + 60_000;
  @AutoClose private final CountingHoldStorage store = new CountingHoldStorage();
  @AutoClose private DelayedDelivery delivery;

  @Test
  void messagesOfOneTimeAreReadOnceBeforeTheyAreDueAndDelayNoOtherTopic() {
    deliverAtMidnight(30_000);
  }

  @Test
  @Tag("campaign")
  void aMillionMessagesOfOneTimeAreReadOnce() {
    deliverAtMidnight(1_000_000);
  }

  private void deliverAtMidnight(int count) {
    List<Hold> orders = holds("orders", count, 0, 1);
    Hold reminder = store.hold("reminders", midnightMs, "", 1);
    start(store, 1_250_000);
    pass(59);
    assertThat(store.entriesRead).isEqualTo(count + 1);
    assertThat(store.batches).isEmpty();
    pass(1);
    assertThat(store.released("orders")).isEqualTo(orders);
    assertThat(store.batches.getFirst()).contains(reminder);
    assertThat(store.entriesRead).isEqualTo(count + 1);
  }

  @Test
  void afterDowntimeOtherTopicsDoNotWaitForABacklog() {
    holds("orders", 10_000, 0, 1);
    Hold before = store.hold("before", midnightMs - 1, "", 1);
    Hold after = store.hold("after", midnightMs + 1, "", 1);
    pass(70);
    start(store, 100_000);
    assertThat(store.batches.get(0)).containsExactly(before);
    assertThat(store.batches.get(1)).contains(after);
  }

  @Test
  void messagesBeyondTheHorizonAreNeverRead() {
    store.hold("orders", midnightMs + 3_600_000, "", 1);
    start(store, 100);
    pass(600);
    assertThat(store.entriesRead).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void beyondTheCapacityMemoryStaysBoundedAndTheOrderHolds(int gapMs) {
    List<Hold> orders = holds("orders", 9_000, gapMs, 1);
    List<Hold> fees = holds("fees", 3_000, 2L * gapMs, 1);
    store.beforeRead = () -> assertThat(gauge("delayed-loaded")).isLessThanOrEqualTo(2_000);
    pass(62);
    start(store, 2_000);
    pass(8);
    assertThat(store.released("orders")).isEqualTo(orders);
    assertThat(store.released("fees")).isEqualTo(fees);
  }

  @ParameterizedTest
  @ValueSource(ints = {300, 21_000})
  void reportedHoldsSurviveAFailedReadAndAnOverflow(int count) {
    start(store, 100_000);
    pass(40);
    List<Hold> orders = holds("orders", count, 0, 1);
    delivery.onScheduled(
        orders.stream()
            .map(it -> new WrittenHold(ScheduledHold.of(it.entry()), null, false))
            .toList());
    store.beforeRead =
        () -> {
          throw StorageException.retriable("no answer", "Wait.");
        };
    pass(5);
    store.beforeRead = () -> {};
    pass(15);
    assertThat(store.released("orders")).isEqualTo(orders);
  }

  @Test
  void holdsThatARestoreReturnsBehindTheScanAreDelivered() {
    start(store, 100);
    pass(40);
    List<Hold> restored = holds("orders", 3, 1, 1);
    pass(90);
    assertThat(store.released("orders")).isEqualTo(restored);
  }

  @Test
  void aBatchIsBoundedByTheBytesOfItsMessages() {
    List<Hold> statements = holds("statements", 300, 0, 100_000);
    start(store, 1_000);
    pass(60);
    assertThat(store.released("statements")).isEqualTo(statements);
    assertThat(store.batches).hasSize(8).allMatch(it -> it.size() <= 41);
  }

  @Test
  void aRefusedMessageDelaysOnlyItsKeyAndIsRetriedWithBackoff() {
    Hold keyless = store.hold("orders", midnightMs, "", 1);
    Hold first = store.hold("orders", midnightMs, "ann", 1);
    Hold second = store.hold("orders", midnightMs, "ann", 1);
    List<Hold> others = new ArrayList<>(holds("orders", 500, 0, 1));
    others.add(store.hold("orders", midnightMs, "bob", 1));
    Hold reminder = store.hold("reminders", midnightMs, "ann", 1);
    store.refused = Set.of(keyless, first)::contains;
    start(store, 1_000);
    pass(60);
    assertThat(store.released("reminders")).containsExactly(reminder);
    pass(1);
    assertThat(store.released("orders")).isEqualTo(others);
    pass(100);
    assertThat(gauge("delayed-failing")).isEqualTo(3);
    assertThat(store.refusals).isBetween(30, 60);

    store.refused = keyless::equals;
    pass(11);
    assertThat(store.released("orders")).endsWith(first, second);
    assertThat(gauge("delayed-failing")).isOne();
  }

  @Test
  void aBriefRefusalKeepsTheOrder() {
    List<Hold> orders = holds("orders", 4, 0, 1);
    store.refused = _ -> store.refusals < 5;
    start(store, 1_000);
    pass(61);
    assertThat(store.released("orders")).isEqualTo(orders);
  }

  @Test
  void anEngineWithoutLateOutcomesIsAskedWhichHoldsExist() {
    QueueId queue = new QueueId("orders", 0);
    Storage engine =
        InMemoryStorage.openInline(
            StorageSettings.defaults(Path.of("unused")), StorageContext.system());
    try (BrokerWrites writes =
        new BrokerWrites(
            new ForwardingStorage(engine) {
              @Override
              public CompletionStage<WriteReceipt> write(WriteBatch batch) {
                return super.write(batch)
                    .thenCompose(_ ->
                        CompletableFuture.failedFuture(
                            StorageException.retriable("no answer", "Wait.")));
              }
            })) {
      start(engine, 100);
      writes.sequencer().setListener(delivery::onScheduled);
      long atMs = time.nowMs() + 1_000;
      HoldId undecided = new HoldId(1, 1);
      Message message = SampleMessages.message(queue, "m");
      writes.write(
          WriteBatch.of(
              new Mutation.Hold(undecided, queue, message, HoldKind.TRANSACTION, atMs, Bytes.EMPTY),
              new Mutation.Hold(
                  new HoldId(2, 0), queue, message, HoldKind.DELAY, atMs, Bytes.EMPTY)));
      writes.write(
          WriteBatch.of(
              new Mutation.RequireHeld(new HoldId(3, 3)),
              new Mutation.Reschedule(undecided, HoldKind.DELAY, atMs, Bytes.EMPTY)));
      pass(1);
      assertThat(engine.log().bounds(queue).max()).isOne();
      assertThat(engine.escrow().status(undecided)).isEqualTo(HoldStatus.HELD);
    }
  }

  private List<Hold> holds(String topic, int count, long gapMs, int sizeBytes) {
    return IntStream.range(0, count)
        .mapToObj(i -> store.hold(topic, midnightMs + i * gapMs, "", sizeBytes))
        .toList();
  }

  private void start(Storage storage, long capacity) {
    delivery =
        new DelayedDelivery(
            storage,
            new BrokerRuntime(time, scheduler, Runnable::run),
            new BrokerCounters(time, Optional.empty()),
            capacity);
    delivery.start();
    pass(0);
  }

  private void pass(int seconds) {
    scheduler.advance(Duration.ofSeconds(seconds));
  }

  private long gauge(String name) {
    Map<String, Long> statistics = new HashMap<>();
    delivery.addTo(statistics);
    return statistics.get(name);
  }
}
