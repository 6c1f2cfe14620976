package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the leases of the messages that push consumers are processing. Such a consumer does not declare a processing time: it gets a short lease, which is renewed shortly before it expires, as long as the consumer is alive. The messages of a consumer that is gone are redelivered when their leases expire. Thread-safe.
 */
final class HeldMessages {

  private static final Logger LOG = LoggerFactory.getLogger(HeldMessages.class);

  /**
   * The duration of each lease.
   */
  static final Duration LEASE = Duration.ofSeconds(30);

  /**
   * How often the leases are checked.
   */
  static final Duration PERIOD = Duration.ofSeconds(5);

  /**
   * A lease is renewed when less than this remains, so that one check may fail and the next is still in time.
   */
  private static final Duration NEARLY_OVER = Duration.ofSeconds(15);

  /**
   * A consumer that takes longer has most likely lost the message.
   */
  private static final Duration LONGEST = Duration.ofHours(3);

  private final GrpcNode node;
  private final Clients clients;
  private final Map<Batch, Held> batches = new ConcurrentHashMap<>();

  /**
   * Messages of one queue that were delivered together.
   */
  private record Batch(String group, QueueId queue, long popTimeMs, int generation) {
    static Batch of(String group, Delivery delivery) {
      return new Batch(group, delivery.queue(), delivery.popTimeMs(), delivery.generation());
    }

    Delivery delivery(long offset) {
      return new Delivery(queue, offset, popTimeMs, generation);
    }
  }

  /**
   * The consumer of a batch, and the start and end of its lease. The offsets are guarded by their own monitor.
   */
  private record Held(
      GrpcCaller consumer, long sinceNanos, long untilNanos, SortedSet<Long> offsets) {}

  HeldMessages(GrpcNode node, Clients clients) {
    this.node = node;
    this.clients = clients;
  }

  /**
   * Starts renewing the messages that a consumer has received.
   */
  void handedOver(GrpcCaller consumer, String group, PopAnswer answer) {
    PopLease lease = answer.lease();
    long now = node.context().time().nanos();
    for (Message message : answer.messages()) {
      Batch batch = new Batch(group, message.queueId(), lease.popTimeMs(), lease.generation());
      Held held =
          batches.computeIfAbsent(
              batch, _ -> new Held(consumer, now, now + LEASE.toNanos(), new TreeSet<>()));
      synchronized (held.offsets()) {
        held.offsets().add(message.queueOffset());
      }
    }
    node.traffic().add(TrafficMetric.MESSAGES_HELD, answer.messages().size());
  }

  /**
   * Stops renewing a message that the consumer has acknowledged or returned.
   */
  void released(String group, Delivery delivery) {
    Batch batch = Batch.of(group, delivery);
    Held held = batches.get(batch);
    if (held == null) {
      return;
    }
    boolean empty;
    synchronized (held.offsets()) {
      if (held.offsets().remove(delivery.offset())) {
        node.traffic().add(TrafficMetric.MESSAGES_HELD, -1);
      }
      empty = held.offsets().isEmpty();
    }
    if (empty) {
      batches.remove(batch, held);
    }
  }

  /**
   * Makes all messages of a consumer available to others immediately. Blocks.
   */
  void giveBack(Clients.Key consumer) {
    batches.forEach((batch, held) -> {
      if (Clients.Key.of(held.consumer()).equals(consumer)) {
        forget(batch, held);
        boolean _ = hold(batch, held, Duration.ZERO);
      }
    });
  }

  /**
   * Renews the expiring leases of live consumers; for a client that has lost its stream, the new lease counts from its last heartbeat. The leases of a consumer that is gone are left to expire. Blocks.
   */
  synchronized void renew() {
    clients.forgetSilent();
    long now = node.context().time().nanos();
    batches.forEach((batch, held) -> {
      long leftNanos = held.untilNanos() - now;
      if (leftNanos <= 0 || now - held.sinceNanos() > LONGEST.toNanos()) {
        forget(batch, held);
      } else if (leftNanos < NEARLY_OVER.toNanos()) {
        clients
            .silentNanos(Clients.Key.of(held.consumer()))
            .ifPresent(silent -> renew(batch, held, now, LEASE.toNanos() - silent));
      }
    });
  }

  private void renew(Batch batch, Held held, long now, long wantedNanos) {
    if (now + wantedNanos > held.untilNanos() && hold(batch, held, Duration.ofNanos(wantedNanos))) {
      Held renewed =
          new Held(held.consumer(), held.sinceNanos(), now + wantedNanos, held.offsets());
      boolean _ = batches.replace(batch, held, renewed);
    }
  }

  private void forget(Batch batch, Held held) {
    if (batches.remove(batch, held)) {
      synchronized (held.offsets()) {
        node.traffic().add(TrafficMetric.MESSAGES_HELD, -held.offsets().size());
      }
    }
  }

  /**
   * Sets the lease of a batch. Returns false if nothing changed; the next check then retries, or the lease expires.
   */
  private boolean hold(Batch batch, Held held, Duration time) {
    List<Delivery> deliveries = new ArrayList<>();
    synchronized (held.offsets()) {
      held.offsets().forEach(offset -> deliveries.add(batch.delivery(offset)));
    }
    try {
      return held.consumer()
          .services()
          .consuming()
          .popping()
          .leases()
          .hold(batch.group(), deliveries, time.toMillis())
          .toCompletableFuture()
          .join()
          .contains(Delivery.Outcome.DONE);
    } catch (RuntimeException e) {
      LOG.debug("the lease of {} could not be set to {}: {}", batch, time, e.toString());
      return false;
    }
  }
}
