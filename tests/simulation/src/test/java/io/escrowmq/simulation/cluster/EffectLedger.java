package io.escrowmq.simulation.cluster;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.simulation.cluster.KeyOrderStep.Kind;
import io.escrowmq.simulation.driver.History;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.threads.SimulatedProcess;
import io.escrowmq.spi.protocol.ProgressReport.Outcome;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** The model of one group that keeps the order of keys: its calls, effects and dead letters. */
final class EffectLedger {
  static final String GROUP = "billing";
  static final int MAX_ATTEMPTS = 4;
  private static final int TIMEOUT_MS = 4_000;

  /** The time for which an operator's request can end leases, also after its server's death. */
  private static final int OVERRIDE_MS = 15_000;

  private final KeyOrderRun.Configuration configuration;
  private final History history;
  private final TimeSource time;
  private final Map<String, Kind> nextKinds = new HashMap<>();

  /** The messages by body. Those of a key are in the order of their sends. */
  private final Map<String, Item> items = new LinkedHashMap<>();

  private final List<Letter> unresolved = new ArrayList<>();
  private final Map<Place, Lease> leases = new HashMap<>();
  private long overriddenUntilMs;

  record Place(int shard, QueueId queue, long offset) {
    static Place of(int shard, Message message) {
      return new Place(shard, message.queueId(), message.queueOffset());
    }
  }

  record Letter(Place place, Item item) {}

  private record Lease(String reader, long sinceMs, long confirmedAtMs, BooleanSupplier running) {}

  /** One message of the topic. */
  static final class Item {
    private final String body;
    private final String key;
    private final Place place;
    private Kind kind;
    private int calls;
    private int failures;
    private boolean rejected;
    private boolean ranAlone;
    private boolean resent;
    private boolean effective;

    /** Whether later messages of the key may overtake this one. */
    private boolean givenUp;

    private boolean discarded;
    private long deliveredAtMs;
    private long dueSinceMs;

    private Item(Message message, int shard, Kind kind) {
      this.body = SampleMessages.textOf(message);
      this.key = QueueReader.keyOf(message);
      this.place = Place.of(shard, message);
      this.kind = kind;
    }

    Place place() {
      return place;
    }

    void onResend() {
      resent = true;
    }

    void repair() {
      kind = Kind.SEND;
    }

    /** Called before an operator's request, which may take effect without a response. */
    void discard() {
      givenUp = true;
      discarded = true;
    }

    private boolean isFinished() {
      return discarded || (effective && deliveredAtMs >= dueSinceMs);
    }

    @Override
    public String toString() {
      return "%s(%s, %s)".formatted(body, key, kind);
    }
  }

  EffectLedger(KeyOrderRun.Configuration configuration, History history, TimeSource time) {
    this.configuration = configuration;
    this.history = history;
    this.time = time;
  }

  void expect(String key, Kind kind) {
    nextKinds.put(key, kind);
  }

  void onStored(int shard, Message message) {
    if (message.topic().equals(MessageLedger.TOPIC)) {
      Item item = new Item(message, shard, nextKinds.get(QueueReader.keyOf(message)));
      items.put(item.body, item);
    } else if (DeathReason.of(message.propertiesText()).equals(Optional.of(DeathReason.SKIPPED))) {
      record("skipped", itemOf(message));
    } else if (message.topic().equals(TopicNames.deadLetterOf(GROUP))) {
      Item item = itemOf(message);
      record("dead-lettered", item + " at " + Place.of(shard, message));
      Invariant.DEAD_LETTERS.require(
          !countsExactly(item) || item.rejected || item.failures >= MAX_ATTEMPTS,
          "%s is dead after %s failures, and has never run alone",
          item,
          item.failures);
      if (item.kind == Kind.SEND_CRASHING) {
        record("died-from-crashes", item);
      }
      item.givenUp |= !configuration.keyWaits() || (item.rejected && !reports());
      unresolved.add(new Letter(Place.of(shard, message), item));
    }
  }

  private boolean reports() {
    return configuration.receiving() != Receiving.POP_WITH_RECEIPTS;
  }

  /** Without reports, each expired lease costs an attempt. */
  private boolean countsExactly(Item item) {
    return reports() && !item.ranAlone;
  }

  void onDelivered(int shard, Message message, String reader, long fetchedAtMs) {
    Item item = itemOf(message);
    record(
        "delivered", item + " to " + reader + " after " + message.reconsumeTimes() + " attempts");
    item.deliveredAtMs = time.nowMs();
    Invariant.ATTEMPTS.require(
        !countsExactly(item) || message.reconsumeTimes() <= item.failures,
        "%s has lost %s attempts through %s failures",
        item,
        message.reconsumeTimes(),
        item.failures);
    Lease lease = leases.get(Place.of(shard, message));
    Invariant.DELIVERY.require(
        lease == null || lease.reader().equals(reader) || !excludes(lease, fetchedAtMs),
        "%s was delivered to %s during its running lease",
        item,
        reader);
  }

  private boolean excludes(Lease lease, long fetchedAtMs) {
    return lease.running().getAsBoolean()
        && lease.sinceMs() > overriddenUntilMs
        && lease.confirmedAtMs() < fetchedAtMs
        && time.nowMs() < lease.sinceMs() + KeyedSubscription.LEASE_MS;
  }

  void onLeased(int shard, Message message, String reader, long sinceMs, BooleanSupplier running) {
    leases.put(Place.of(shard, message), new Lease(reader, sinceMs, time.nowMs(), running));
  }

  void onAlone(Message message) {
    itemOf(message).ranAlone = true;
  }

  /** An operator's request is about to end leases. */
  void onOverride() {
    overriddenUntilMs = time.nowMs() + OVERRIDE_MS;
  }

  /** A reset ends the resends of its queue, also those of messages before its offset. */
  void beforeReset(Place to) {
    items.values().stream()
        .filter(it -> it.place.shard() == to.shard() && it.place.queue().equals(to.queue()))
        .filter(it -> it.place.offset() < to.offset() && it.resent && !it.effective)
        .forEach(Item::discard);
  }

  /** The messages that a reset has requested at the given time must be delivered again. */
  void onReset(Place to, long requestedAtMs) {
    items.values().stream()
        .filter(it -> it.place.shard() == to.shard() && it.place.queue().equals(to.queue()))
        .filter(it -> it.place.offset() >= to.offset())
        .forEach(it -> it.dueSinceMs = requestedAtMs);
  }

  /** Runs the application's method behind an inbox, which drops the duplicates of an effect. */
  Outcome call(SimulatedProcess process, Message message) {
    Item item = itemOf(message);
    process.delay();
    Outcome outcome = item.effective ? Outcome.DONE : behave(process, item);
    record("called", item + " by " + process + ": " + outcome);
    // A reader ignores the replay of a message whose call is still running.
    item.deliveredAtMs = time.nowMs();
    item.failures += outcome == Outcome.FAILED ? 1 : 0;
    if (outcome == Outcome.DEAD) {
      item.rejected = true;
      item.givenUp |= !configuration.keyWaits();
    }
    if (outcome == Outcome.DONE && !item.effective) {
      List<Item> overtaken = earlier(item).filter(it -> !it.effective && !it.givenUp).toList();
      Invariant.KEY_ORDER.require(overtaken.isEmpty(), "%s took effect before %s", item, overtaken);
      item.effective = true;
    }
    return outcome;
  }

  private Outcome behave(SimulatedProcess process, Item item) {
    item.calls++;
    return switch (item.kind) {
      case SEND_FLAKY -> item.calls <= 2 ? Outcome.FAILED : Outcome.DONE;
      case SEND_POSTPONED -> item.calls <= MAX_ATTEMPTS ? Outcome.RETURNED : Outcome.DONE;
      case SEND_SLOW -> {
        process.sleepMs(process.random().nextLong(2 * KeyedSubscription.LEASE_MS));
        yield Outcome.DONE;
      }
      case SEND_HANGING -> {
        process.sleepMs(TIMEOUT_MS);
        yield Outcome.FAILED;
      }
      case SEND_POISON -> Outcome.FAILED;
      case SEND_REJECTED -> Outcome.DEAD;
      case SEND_CRASHING -> {
        record("crashed", process + " on " + item);
        process.kill();
        process.sleepMs(Long.MAX_VALUE);
        yield Outcome.RETURNED;
      }
      default -> Outcome.DONE;
    };
  }

  private Stream<Item> earlier(Item item) {
    return items.values().stream()
        .takeWhile(it -> !it.equals(item))
        .filter(it -> it.key.equals(item.key));
  }

  /** Returns the messages that have failed, and have neither an effect nor a dead letter. */
  List<Item> failing() {
    return items.values().stream()
        .filter(it -> it.failures > 0 && !it.effective && !it.discarded)
        .filter(item -> unresolved.stream().noneMatch(it -> it.item().equals(item)))
        .toList();
  }

  List<Letter> unresolved() {
    return List.copyOf(unresolved);
  }

  void onResolved(Letter letter) {
    unresolved.remove(letter);
  }

  void repairAll() {
    items.values().forEach(Item::repair);
  }

  List<Item> unfinished() {
    return items.values().stream().filter(it -> !it.isFinished()).toList();
  }

  /** Returns the unfinished messages that are not dead, and have no reason to wait. */
  List<Item> delayed() {
    return unfinished().stream()
        .filter(item -> unresolved.stream().noneMatch(it -> explains(it.item(), item)))
        .toList();
  }

  private boolean explains(Item dead, Item unfinished) {
    return dead.equals(unfinished) || (configuration.keyWaits() && dead.key.equals(unfinished.key));
  }

  private Item itemOf(Message message) {
    return items.get(SampleMessages.textOf(message));
  }

  private void record(String kind, Object details) {
    history.record(kind, details + " @" + time.steadyMs());
  }
}
