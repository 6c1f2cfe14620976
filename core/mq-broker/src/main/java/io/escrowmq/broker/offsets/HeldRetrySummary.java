package io.escrowmq.broker.offsets;

import io.escrowmq.broker.runtime.DelayedMessageLookups;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Receipts;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A lower bound of the origin times of the retries that wait for their delay. The bound is lowered
 * whenever a retry is held, and rises when a group has no waiting retry or after a {@link
 * #rescanIfDue rescan}. Except for {@link #onHeld}, one thread calls at a time.
 */
final class HeldRetrySummary {

  private static final Duration MIN_RESCAN_INTERVAL = Duration.ofHours(6);

  private final Storage storage;
  private final TimeSource time;

  /** Separate from {@link #known}, so that a retry survives a concurrent cleanup or rescan. */
  private final Map<String, Long> recent = new ConcurrentHashMap<>();

  private Map<String, Long> known = new HashMap<>();
  private long nextRescanNanos;
  private boolean mayHaveEarlierRetries;

  /**
   * Creates the summary before the broker accepts retries. The stored retries have unknown origins.
   * Blocks.
   */
  HeldRetrySummary(Storage storage, TimeSource time) {
    this.storage = storage;
    this.time = time;
    this.mayHaveEarlierRetries =
        !storage.escrow().scan(HoldKind.DELAY, Optional.empty(), 1).isEmpty();
    this.nextRescanNanos =
        time.nanos() + (mayHaveEarlierRetries ? 0 : MIN_RESCAN_INTERVAL.toNanos());
  }

  /** Adds a retry when its write has ended, whatever the outcome. Thread-safe; does not block. */
  void onHeld(Message message, CompletionStage<WriteReceipt> write) {
    if (TopicNames.isRetry(message.topic())) {
      String topic = message.topic();
      long originMs = DeliveryHorizon.originMs(message, time.nowMs());
      var _ = Receipts.whenSettled(write, (_, _) -> recent.merge(topic, originMs, Math::min));
    }
  }

  /**
   * Returns the bound for the retry topics among these; {@link Long#MAX_VALUE} if there are none.
   */
  long oldestOriginMs(Set<String> topics) {
    for (String origin : List.copyOf(recent.keySet())) {
      known.merge(origin, Objects.requireNonNull(recent.remove(origin)), Math::min);
    }
    Set<String> waiting = heldRetries().map(Escrow.HoldGroup::topic).collect(Collectors.toSet());
    if (mayHaveEarlierRetries) {
      waiting.forEach(it -> known.put(it, DeliveryHorizon.UNKNOWN_MS));
      mayHaveEarlierRetries = false;
    }
    known.keySet().retainAll(waiting);
    return known.entrySet().stream()
        .filter(it -> topics.contains(it.getKey()))
        .mapToLong(Map.Entry::getValue)
        .reduce(Long.MAX_VALUE, Math::min);
  }

  /**
   * Makes the bound exact by reading all waiting retries. Returns false if the last rescan is too
   * recent.
   */
  boolean rescanIfDue() {
    if (time.nanos() - nextRescanNanos < 0) {
      return false;
    }
    Escrow escrow = storage.escrow();
    Map<String, Long> found = new HashMap<>();
    for (HoldKind kind : heldRetries().map(Escrow.HoldGroup::kind).distinct().toList()) {
      DelayedMessageLookups.ofKind(escrow, kind)
          .filter(entry -> TopicNames.isRetry(entry.queue().topic()))
          .flatMap(entry -> escrow.get(entry.id()).stream())
          .forEach(held ->
              found.merge(
                  held.entry().queue().topic(),
                  DeliveryHorizon.originMs(held.message(), held.entry().heldAtMs()),
                  Math::min));
    }
    known = found;
    nextRescanNanos = time.nanos() + MIN_RESCAN_INTERVAL.toNanos();
    return true;
  }

  private Stream<Escrow.HoldGroup> heldRetries() {
    return storage.escrow().counts().keySet().stream().filter(it -> TopicNames.isRetry(it.topic()));
  }
}
