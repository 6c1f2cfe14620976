package io.escrowmq.openmessaging.core;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.LeaseReceipt;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.StoredMessage;
import io.escrowmq.light.internal.SubscriptionFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives messages of one topic (a queue, in OpenMessaging's terms) with POP. Each message is
 * leased, and must be acknowledged before the lease expires. While no message is available, the
 * receiver waits for a notification instead of a pop response, so a consumer that disconnects while
 * waiting has no messages leased. Thread-safe.
 */
public final class PopReceiver implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(PopReceiver.class);

  /** The maximum number of messages per response. */
  public static final int MAX_BATCH_SIZE = 32;

  /** The maximum wait, one year. Longer timeouts are capped. */
  public static final long MAX_WAIT_MS = TimeUnit.DAYS.toMillis(365);

  private static final long ROUTE_REFRESH_MS = 30_000;

  /** The interval between route lookups for a queue that does not exist yet. */
  private static final long MISSING_QUEUE_RETRY_MS = 1_000;

  private final DriverConnection connection;
  private final String topic;
  private final Supplier<SubscriptionFilter> filter;
  private final ConsumerGroupSpec consumerGroupSpec;
  private final Map<String, CompletableFuture<Boolean>> notifications = new ConcurrentHashMap<>();
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private volatile CachedBrokers brokers = new CachedBrokers(List.of(), System.nanoTime());

  /** The index at which the next poll begins, so that a backlog or failure starves no broker. */
  private volatile int nextBroker;

  private record CachedBrokers(List<String> all, long untilNanos) {}

  /**
   * Creates a receiver for the consumer group of the connection's settings. The caller still owns
   * the connection.
   *
   * @param filter returns the topic's filter, and is called for each request
   */
  public PopReceiver(
      DriverConnection connection, String topic, Supplier<SubscriptionFilter> filter) {
    this.connection = connection;
    this.topic = topic;
    this.filter = filter;
    this.consumerGroupSpec =
        new ConsumerGroupSpec(
            connection.settings().consumerGroup(), ConsumerGroupSpec.ConsumeMode.POP, List.of());
  }

  /**
   * Waits for messages.
   *
   * @return at least one message, or an empty list on timeout or if the receiver was closed
   * @throws DriverException if the server rejects the request or is unreachable
   */
  public List<LeasedDelivery> receive(int max, long waitMs) {
    long deadline =
        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.min(waitMs, MAX_WAIT_MS));
    while (!closed.isDone()) {
      List<LeasedDelivery> found = poll(max);
      long leftMs = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      if (!found.isEmpty() || leftMs <= 0) {
        return found;
      }
      awaitNotification(leftMs);
    }
    return List.of();
  }

  /**
   * Returns available messages without waiting for new ones.
   *
   * @throws DriverException if the server rejects the request or is unreachable
   */
  public List<LeasedDelivery> poll(int max) {
    List<String> all = brokers();
    for (int i = 0, first = nextBroker; i < all.size(); i++) {
      int index = (first + i) % all.size();
      nextBroker = index + 1;
      List<LeasedDelivery> found = poll(all.get(index), max);
      if (!found.isEmpty()) {
        return found;
      }
    }
    return List.of();
  }

  /** Waits until messages may be available, without leasing them. */
  public void awaitNotification(long waitMs) {
    List<String> all = brokers();
    long pollMs =
        Math.min(waitMs, all.isEmpty() ? MISSING_QUEUE_RETRY_MS : ConsumerGroupSpec.LONG_POLL_MS);
    List<CompletableFuture<Boolean>> futures = new ArrayList<>(List.of(closed));
    for (String broker : all) {
      futures.add(
          notifications.compute(
              broker,
              (name, last) ->
                  last == null || last.isDone() ? requestNotification(broker, pollMs) : last));
    }
    try {
      CompletableFuture.anyOf(futures.toArray(new CompletableFuture<?>[0]))
          .get(pollMs, TimeUnit.MILLISECONDS);
    } catch (TimeoutException nothingNew) {
      log.trace("No new messages in {}", topic, nothingNew);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DriverException(
          DriverErrorCode.TIMED_OUT, failureText() + ": the thread was interrupted", e);
    } catch (ExecutionException e) {
      throw DriverErrors.of(failureText(), e);
    }
  }

  DriverSettings settings() {
    return connection.settings();
  }

  private String failureText() {
    return "cannot receive messages of " + topic;
  }

  /**
   * Wakes all threads that wait for messages. Messages already received can still be acknowledged.
   */
  @Override
  public void close() {
    closed.complete(false);
  }

  private List<LeasedDelivery> poll(String broker, int max) {
    var subscriptionFilter = filter.get();
    InboundFrame response =
        sendPop(
            broker,
            consumerGroupSpec.pop(
                subscriptionFilter,
                Math.min(max, MAX_BATCH_SIZE),
                settings().ackTimeoutMs(),
                ClientClock.SYSTEM.nowMs()));
    List<StoredMessage> messages =
        response.code() == ProtocolCodes.SUCCESS ? StoredMessage.allOf(response.body()) : List.of();
    List<LeaseReceipt> receipts =
        messages.isEmpty()
            ? List.of()
            : LeaseReceipt.allOf(response, messages, ClientClock.SYSTEM.nanos());
    List<LeasedDelivery> wanted = new ArrayList<>();
    for (int i = 0; i < messages.size(); i++) {
      LeasedDelivery delivery =
          new LeasedDelivery(
              connection, new FetchedMessage(messages.get(i), broker), receipts.get(i));
      if (subscriptionFilter.accepts(messages.get(i))) {
        wanted.add(delivery);
      } else {
        delivery.acknowledge();
      }
    }
    return wanted;
  }

  private InboundFrame sendPop(String broker, OutboundRequest pop) {
    try {
      return connection.await(
          failureText(),
          connection.sendAsync(
              broker,
              pop.withTimeout(OutboundRequest.DEFAULT_TIMEOUT_MS),
              ProtocolCodes.NOTHING_POPPED));
    } catch (DriverException e) {
      if (e.driverErrorCode() != DriverErrorCode.NO_GROUP) {
        // Expires the cached route, because the broker may no longer host the queue.
        brokers = new CachedBrokers(brokers.all(), System.nanoTime());
        throw e;
      }
      connection.createGroup(broker, consumerGroupSpec.name());
      return connection.await(
          failureText(), connection.sendAsync(broker, pop, ProtocolCodes.NOTHING_POPPED));
    }
  }

  private CompletableFuture<Boolean> requestNotification(String broker, long pollMs) {
    OutboundRequest request =
        consumerGroupSpec.notification(filter.get(), pollMs, ClientClock.SYSTEM.nowMs());
    return connection.sendAsync(broker, request, Set.of()).thenApply(PopReceiver::hasMessages);
  }

  private static boolean hasMessages(InboundFrame response) {
    if (Boolean.parseBoolean(response.field("pollingFull"))) {
      throw new DriverException(
          DriverErrorCode.BUSY, "too many consumers are waiting at the server. Retry later");
    }
    return Boolean.parseBoolean(response.field("hasMsg"));
  }

  private List<String> brokers() {
    CachedBrokers known = brokers;
    if (System.nanoTime() - known.untilNanos() >= 0) {
      List<String> all = connection.brokers(topic);
      long ageMs = all.isEmpty() ? MISSING_QUEUE_RETRY_MS : ROUTE_REFRESH_MS;
      known = new CachedBrokers(all, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ageMs));
      brokers = known;
    }
    return known.all();
  }
}
