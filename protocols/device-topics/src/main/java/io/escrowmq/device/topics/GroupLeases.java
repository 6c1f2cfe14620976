package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The messages that a {@link GroupConsumer} has leased. The leases are renewed as long as the
 * client acknowledges messages, and expire if the client stops doing so. If the consumer leases an
 * unacknowledged message again, the message is not resent, because MQTT forbids a resend on the
 * same connection (MQTT 5.0, 4.4). Confined to the session event loop.
 */
final class GroupLeases {
  static final long LEASE_MS = 60_000;

  private static final Logger LOG = LoggerFactory.getLogger(GroupLeases.class);
  private static final long RENEWAL_INTERVAL_MS = 10_000;

  /**
   * The consumer does not fetch from this long before until this long after its leases expire, so
   * that the expired messages go to other members and not back to this consumer.
   */
  private static final long HANDOVER_MS = 2_000;

  private final ConnectedSession session;
  private final SessionContext sessionContext;
  private final PopServices popServices;
  private final String group;
  private final Deque<Leased> waiting = new ArrayDeque<>(0);

  /** The latest delivery of each message that the client has not acknowledged. */
  private final Map<SessionRow.InQueue, Delivery> unacknowledged = new LinkedHashMap<>(0);

  private final List<Delivery> finished = new ArrayList<>();
  private long leasedAtMs;
  private long finishedCount;
  private long progressWhenLeased;
  private boolean renewing;

  /**
   * A leased message that waits until the client has room.
   *
   * @param message null if the message is to be read again at delivery, so that a stalled client
   *     does not pin memory
   */
  record Leased(
      @Nullable Message message,
      String path,
      long position,
      QueueId queue,
      long offset,
      Delivery delivery) {}

  GroupLeases(
      ConnectedSession session,
      SessionContext sessionContext,
      PopServices popServices,
      String group) {
    this.session = session;
    this.sessionContext = sessionContext;
    this.popServices = popServices;
    this.group = group;
  }

  String group() {
    return group;
  }

  private static SessionRow.InQueue locationOf(Delivery delivery) {
    return new SessionRow.InQueue(delivery.queue(), delivery.offset());
  }

  /**
   * Adds fetched messages. If a message has already been sent to the client and is unacknowledged,
   * only its lease is replaced.
   */
  void add(List<Leased> messages) {
    if (!messages.isEmpty() && (isEmpty() || remainingMs() <= 0)) {
      leasedAtMs = sessionContext.steadyMs();
      progressWhenLeased = progress();
    }
    for (Leased leased : messages) {
      if (unacknowledged.replace(locationOf(leased.delivery()), leased.delivery()) == null) {
        waiting.add(leased);
      }
    }
  }

  private boolean isEmpty() {
    return waiting.isEmpty() && unacknowledged.isEmpty();
  }

  private long remainingMs() {
    return leasedAtMs + LEASE_MS - sessionContext.steadyMs();
  }

  /**
   * Returns a counter that grows when the client acknowledges a message. Acknowledgements for the
   * session's other subscriptions count too, because all messages share one connection.
   */
  private long progress() {
    return finishedCount + session.inFlightMessages.finishedCount();
  }

  boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  /**
   * Returns whether an undelivered message has a valid lease. After its lease has expired, another
   * member may have received the message.
   */
  boolean hasDeliverable() {
    return hasWaiting() && remainingMs() > 0;
  }

  boolean hasUnacknowledged() {
    return !unacknowledged.isEmpty();
  }

  Leased takeWaiting() {
    return waiting.removeFirst();
  }

  void sent(Delivery delivery) {
    unacknowledged.put(locationOf(delivery), delivery);
  }

  /** Marks a message as processed; {@link #settle} acknowledges it. */
  void finish(Delivery delivery) {
    finished.add(Objects.requireNonNullElse(unacknowledged.remove(locationOf(delivery)), delivery));
    finishedCount++;
  }

  /**
   * Stops renewing the lease of a message, so that the group gets the message again when the lease
   * expires.
   */
  void abandon(Delivery delivery) {
    unacknowledged.remove(locationOf(delivery));
  }

  /** Returns how long a fetch may wait for messages, or empty if the consumer may not fetch now. */
  OptionalLong maxWaitMs(long timeoutMs) {
    long remainingMs = remainingMs();
    if (isEmpty() || remainingMs < -HANDOVER_MS) {
      return OptionalLong.of(timeoutMs);
    }
    return remainingMs <= HANDOVER_MS
        ? OptionalLong.empty()
        : OptionalLong.of(Math.min(timeoutMs, remainingMs - HANDOVER_MS));
  }

  /**
   * Renews the leases, at most once per {@code RENEWAL_INTERVAL_MS}, if the client has acknowledged
   * a message since the last renewal, or has room for a waiting message whose lease has expired.
   */
  void renewIfDue() {
    if (isEmpty()) {
      return;
    }
    sessionContext.readySessions().polling.add(session);
    long progress = progress();
    boolean active =
        progress != progressWhenLeased || (hasWaiting() && !hasDeliverable() && session.hasRoom());
    if (!renewing && active && remainingMs() <= LEASE_MS - RENEWAL_INTERVAL_MS) {
      renew(progress);
    }
  }

  private void renew(long progress) {
    renewing = true;
    long nowMs = sessionContext.steadyMs();
    List<Delivery> held =
        Stream.concat(unacknowledged.values().stream(), waiting.stream().map(Leased::delivery))
            .toList();
    var _ =
        CompletableFuture.supplyAsync(
                () -> popServices.leases().hold(group, held, LEASE_MS), sessionContext.blocking())
            .thenCompose(outcomes -> outcomes)
            .whenCompleteAsync(
                (outcomes, failure) -> {
                  renewing = false;
                  if (failure == null) {
                    onRenewed(held, outcomes, nowMs, progress);
                  } else if (remainingMs() <= 0) {
                    waiting.clear();
                  }
                },
                sessionContext.sessionTaskQueue());
  }

  private void onRenewed(
      List<Delivery> held, List<Delivery.Outcome> outcomes, long atMs, long progress) {
    leasedAtMs = atMs;
    progressWhenLeased = progress;
    Set<Delivery> lost =
        IntStream.range(0, held.size())
            .filter(it -> outcomes.get(it) != Delivery.Outcome.DONE)
            .mapToObj(held::get)
            .collect(Collectors.toSet());
    waiting.removeIf(leased -> lost.contains(leased.delivery()));
    if (session.isAttached()) {
      session.wake();
    } else {
      // The session has detached. Its messages are returned to the group again, because the renewal
      // may have been applied after they were first returned.
      settle(held);
    }
  }

  /**
   * Returns the undelivered messages to the group.
   *
   * @param disconnected whether to return the delivered but unacknowledged messages too
   */
  void giveBack(boolean disconnected) {
    List<Delivery> returned = new ArrayList<>(waiting.stream().map(Leased::delivery).toList());
    waiting.clear();
    if (disconnected) {
      returned.addAll(unacknowledged.values());
      unacknowledged.clear();
    }
    settle(returned);
  }

  /**
   * Acknowledges the finished messages and returns the given ones to the group. If that fails, the
   * messages are redelivered when their leases expire.
   */
  void settle(List<Delivery> returned) {
    if (finished.isEmpty() && returned.isEmpty()) {
      return;
    }
    List<Delivery> done = List.copyOf(finished);
    finished.clear();
    sessionContext
        .blocking()
        .execute(() -> {
          try {
            if (!done.isEmpty()) {
              var _ = popServices.ack(group, done).toCompletableFuture().join();
            }
          } catch (RuntimeException e) {
            logRedelivery(e);
          }
          try {
            if (!returned.isEmpty()) {
              var _ =
                  sessionContext.services().giveBack(group, returned).toCompletableFuture().join();
            }
          } catch (RuntimeException e) {
            logRedelivery(e);
          }
        });
  }

  private void logRedelivery(RuntimeException failure) {
    LOG.debug(
        "Messages of group {} will be redelivered: {}",
        group,
        BrokerFailures.of(failure).describe());
  }
}
