package io.escrowmq.protocol.http.shard;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Implements credit-based flow control for consumers to which messages are pushed. Each pushed
 * message costs its consumer one credit. The credit is returned when the message is acknowledged,
 * retried or dead-lettered, or when its lease expires. Thread-safe.
 */
final class PushCreditTracker {

  private final TimeSource time;
  private final Map<LeasedMessage, Lease> leases = new ConcurrentHashMap<>();

  /** A message that is leased to a consumer of a group. */
  private record LeasedMessage(String group, Delivery delivery) {

    /** Returns a key that is equal for all messages of a queue that were delivered together. */
    LeasedMessage batchKey() {
      return new LeasedMessage(
          group, new Delivery(delivery.queue(), 0, delivery.popTimeMs(), delivery.generation()));
    }
  }

  /** The future that returns the credit, and the end of the lease. */
  private record Lease(CompletableFuture<Boolean> ended, long endNanos) {}

  PushCreditTracker(TimeSource time) {
    this.time = time;
  }

  /** Records that a message is leased to a push consumer for the given time. */
  void spend(String group, Delivery delivery, Duration lease) {
    leases.put(
        new LeasedMessage(group, delivery),
        new Lease(new CompletableFuture<>(), time.nanos() + lease.toNanos()));
  }

  /** Completes when the message's credit is returned, or at once if that has happened. */
  CompletionStage<Boolean> whenReturned(String group, Delivery delivery) {
    Lease lease = leases.get(new LeasedMessage(group, delivery));
    return lease == null ? completedFuture(true) : lease.ended();
  }

  /**
   * Gives back the credits of messages that were acknowledged, retried or dead-lettered, on any
   * connection.
   */
  void settled(String group, List<Delivery> deliveries) {
    deliveries.forEach(delivery -> returnCredit(new LeasedMessage(group, delivery)));
  }

  /**
   * Records the new lease end of these messages, and of all messages of the same queue that were
   * delivered with them, because those share the lease.
   */
  void extended(String group, List<Delivery> deliveries, Duration lease) {
    long end = time.nanos() + lease.toNanos();
    Set<LeasedMessage> longer =
        deliveries.stream()
            .map(delivery -> new LeasedMessage(group, delivery).batchKey())
            .collect(Collectors.toSet());
    leases.replaceAll((message, before) ->
        longer.contains(message.batchKey()) ? new Lease(before.ended(), end) : before);
  }

  private void returnCredit(LeasedMessage message) {
    Lease lease = leases.remove(message);
    if (lease != null) {
      lease.ended().complete(true);
    }
  }

  /** Gives back the credits of messages whose leases have expired. Call periodically. */
  void expireLeases() {
    long now = time.nanos();
    leases.forEach((message, lease) -> {
      if (lease.endNanos() - now <= 0) {
        returnCredit(message);
      }
    });
  }

  /** Gives back all credits, because the shard's next server does not know them. */
  void returnAll() {
    leases.keySet().forEach(this::returnCredit);
  }
}
