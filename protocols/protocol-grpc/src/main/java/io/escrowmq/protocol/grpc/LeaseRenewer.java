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
 * Renews the leases of the messages that push consumers are processing. Such a consumer does not
 * declare a processing time: it gets a short lease, which is renewed shortly before it expires, as
 * long as the consumer is alive. The messages of a consumer that is gone are redelivered when their
 * leases expire. Thread-safe.
 */
final class LeaseRenewer {

  private static final Logger LOG = LoggerFactory.getLogger(LeaseRenewer.class);

  /** The duration of each lease. */
  static final Duration LEASE = Duration.ofSeconds(30);

  /** How often the leases are checked. */
  static final Duration RENEW_INTERVAL = Duration.ofSeconds(5);

  /**
   * A lease is renewed when less than this remains, so that one check may fail and the next is
   * still in time.
   */
  private static final Duration RENEW_THRESHOLD = Duration.ofSeconds(15);

  /**
   * The maximum total time for which a lease is renewed. A consumer that takes longer has most
   * likely lost the message.
   */
  private static final Duration MAX_RENEWAL_TIME = Duration.ofHours(3);

  private final GrpcListenerContext node;
  private final GrpcClientRegistry grpcClientRegistry;
  private final Map<Batch, RenewedLease> batches = new ConcurrentHashMap<>();

  /** Messages of one queue that were delivered together. */
  private record Batch(String group, QueueId queue, long popTimeMs, int generation) {
    static Batch of(String group, Delivery delivery) {
      return new Batch(group, delivery.queue(), delivery.popTimeMs(), delivery.generation());
    }

    Delivery delivery(long offset) {
      return new Delivery(queue, offset, popTimeMs, generation);
    }
  }

  /**
   * The consumer of a batch, and the start and end of its lease. Access to {@code offsets} is
   * synchronized on that set.
   */
  private record RenewedLease(
      GrpcCaller consumer, long sinceNanos, long untilNanos, SortedSet<Long> offsets) {}

  LeaseRenewer(GrpcListenerContext node, GrpcClientRegistry grpcClientRegistry) {
    this.node = node;
    this.grpcClientRegistry = grpcClientRegistry;
  }

  /** Starts renewing the leases of the messages that a consumer has received. */
  void onDelivered(GrpcCaller consumer, String group, PopAnswer answer) {
    PopLease lease = answer.lease();
    long now = node.context().time().nanos();
    for (Message message : answer.messages()) {
      Batch batch = new Batch(group, message.queueId(), lease.popTimeMs(), lease.generation());
      RenewedLease renewedLease =
          batches.computeIfAbsent(
              batch, _ -> new RenewedLease(consumer, now, now + LEASE.toNanos(), new TreeSet<>()));
      synchronized (renewedLease.offsets()) {
        renewedLease.offsets().add(message.queueOffset());
      }
    }
    node.traffic().add(TrafficMetric.MESSAGES_HELD, answer.messages().size());
  }

  /** Stops renewing the lease of a message that the consumer has acknowledged or returned. */
  void released(String group, Delivery delivery) {
    Batch batch = Batch.of(group, delivery);
    RenewedLease renewedLease = batches.get(batch);
    if (renewedLease == null) {
      return;
    }
    boolean empty;
    synchronized (renewedLease.offsets()) {
      if (renewedLease.offsets().remove(delivery.offset())) {
        node.traffic().add(TrafficMetric.MESSAGES_HELD, -1);
      }
      empty = renewedLease.offsets().isEmpty();
    }
    if (empty) {
      batches.remove(batch, renewedLease);
    }
  }

  /**
   * Ends the leases of all messages that the consumer holds, so that other consumers can receive
   * the messages immediately. Blocks.
   */
  void releaseAll(GrpcClientRegistry.Key consumer) {
    batches.forEach((batch, renewedLease) -> {
      if (GrpcClientRegistry.Key.of(renewedLease.consumer()).equals(consumer)) {
        stopRenewing(batch, renewedLease);
        boolean _ = setLease(batch, renewedLease, Duration.ZERO);
      }
    });
  }

  /**
   * Renews the expiring leases of live consumers; for a client that has lost its stream, the new
   * lease counts from its last heartbeat. The leases of a consumer that is gone are left to expire.
   * Blocks.
   */
  synchronized void renew() {
    grpcClientRegistry.expireIdle();
    long now = node.context().time().nanos();
    batches.forEach((batch, renewedLease) -> {
      long leftNanos = renewedLease.untilNanos() - now;
      if (leftNanos <= 0 || now - renewedLease.sinceNanos() > MAX_RENEWAL_TIME.toNanos()) {
        stopRenewing(batch, renewedLease);
      } else if (leftNanos < RENEW_THRESHOLD.toNanos()) {
        grpcClientRegistry
            .idleNanos(GrpcClientRegistry.Key.of(renewedLease.consumer()))
            .ifPresent(idleNanos -> renew(batch, renewedLease, now, LEASE.toNanos() - idleNanos));
      }
    });
  }

  private void renew(Batch batch, RenewedLease renewedLease, long now, long wantedNanos) {
    if (now + wantedNanos > renewedLease.untilNanos()
        && setLease(batch, renewedLease, Duration.ofNanos(wantedNanos))) {
      RenewedLease renewed =
          new RenewedLease(
              renewedLease.consumer(),
              renewedLease.sinceNanos(),
              now + wantedNanos,
              renewedLease.offsets());
      boolean _ = batches.replace(batch, renewedLease, renewed);
    }
  }

  private void stopRenewing(Batch batch, RenewedLease renewedLease) {
    if (batches.remove(batch, renewedLease)) {
      synchronized (renewedLease.offsets()) {
        node.traffic().add(TrafficMetric.MESSAGES_HELD, -renewedLease.offsets().size());
      }
    }
  }

  /**
   * Makes the lease of a batch end after the given time from now. Returns false if no message's
   * lease was changed; the next check then retries, or the lease expires.
   */
  private boolean setLease(Batch batch, RenewedLease renewedLease, Duration time) {
    List<Delivery> deliveries = new ArrayList<>();
    synchronized (renewedLease.offsets()) {
      renewedLease.offsets().forEach(offset -> deliveries.add(batch.delivery(offset)));
    }
    try {
      return renewedLease
          .consumer()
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
