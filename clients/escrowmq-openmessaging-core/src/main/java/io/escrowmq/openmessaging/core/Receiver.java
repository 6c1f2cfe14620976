package io.escrowmq.openmessaging.core;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Receipt;
import io.escrowmq.light.internal.Request;
import io.escrowmq.light.internal.StoredMessage;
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
 * Receives messages of one queue with POP. Each message is leased, and must be acknowledged before the lease expires. Waiting leases nothing, so a consumer that disconnects while waiting delays no message. Thread-safe.
 */
public final class Receiver implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Receiver.class);

  /**
   * The maximum number of messages per response.
   */
  public static final int MOST_AT_ONCE = 32;

  /**
   * The maximum wait, one year. Longer timeouts are capped.
   */
  public static final long LONGEST_WAIT_MS = TimeUnit.DAYS.toMillis(365);

  private static final long ROUTE_AGE_MS = 30_000;

  /**
   * The interval between route lookups for a queue that does not exist yet.
   */
  private static final long MISSING_QUEUE_MS = 1_000;

  private final Connection connection;
  private final Subscription subscription;
  private final Group group;
  private final Map<String, CompletableFuture<Boolean>> notices = new ConcurrentHashMap<>();
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private volatile Brokers brokers = new Brokers(List.of(), System.nanoTime());

  /**
   * Describes the messages to receive.
   * @param group the consumer group
   * @param selection the filter, evaluated for each request
   * @param ackTimeoutMs the lease time of each message
   */
  public record Subscription(
      String group, String topic, Supplier<Selection> selection, int ackTimeoutMs) {}

  private record Brokers(List<String> all, long untilNanos) {}

  /**
   * Creates a receiver. The caller still owns the connection.
   */
  public Receiver(Connection connection, Subscription subscription) {
    this.connection = connection;
    this.subscription = subscription;
    this.group = new Group(subscription.group(), Group.Manner.POP, List.of());
  }

  /**
   * Waits for messages.
   * @return at least one message, or an empty list on timeout or if the receiver was closed
   * @throws DriverException if the server rejects the request or is unreachable
   */
  public List<Delivery> receive(int max, long waitMs) {
    long deadline =
        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.min(waitMs, LONGEST_WAIT_MS));
    while (!closed.isDone()) {
      List<Delivery> found = poll(max);
      long leftMs = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      if (!found.isEmpty() || leftMs <= 0) {
        return found;
      }
      awaitNews(leftMs);
    }
    return List.of();
  }

  /**
   * Returns available messages without waiting for new ones.
   * @throws DriverException if the server rejects the request or is unreachable
   */
  public List<Delivery> poll(int max) {
    for (String broker : brokers()) {
      List<Delivery> found = poll(broker, max);
      if (!found.isEmpty()) {
        return found;
      }
    }
    return List.of();
  }

  /**
   * Waits until messages may be available, without leasing them.
   */
  public void awaitNews(long waitMs) {
    List<String> all = brokers();
    long pollMs = Math.min(waitMs, all.isEmpty() ? MISSING_QUEUE_MS : Group.WAIT_MS);
    List<CompletableFuture<Boolean>> news = new ArrayList<>(List.of(closed));
    for (String broker : all) {
      news.add(
          notices.compute(
              broker,
              (name, last) -> last == null || last.isDone() ? notice(broker, pollMs) : last));
    }
    try {
      CompletableFuture.anyOf(news.toArray(new CompletableFuture<?>[0]))
          .get(pollMs, TimeUnit.MILLISECONDS);
    } catch (TimeoutException nothingNew) {
      log.trace("No new messages in {}", subscription.topic(), nothingNew);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DriverException(Problem.TIMED_OUT, nothing() + ": the thread was interrupted", e);
    } catch (ExecutionException e) {
      throw Faults.of(nothing(), e);
    }
  }

  private String nothing() {
    return "cannot receive messages of " + subscription.topic();
  }

  /**
   * Ends all waits. Messages already received can still be acknowledged.
   */
  @Override
  public void close() {
    closed.complete(false);
  }

  private List<Delivery> poll(String broker, int max) {
    var selection = subscription.selection().get().of(subscription.topic());
    Frame answer =
        popped(
            broker,
            group.pop(
                selection,
                Math.min(max, MOST_AT_ONCE),
                subscription.ackTimeoutMs(),
                ClientClock.SYSTEM.nowMs()));
    List<StoredMessage> messages =
        answer.code() == Codes.SUCCESS ? StoredMessage.allOf(answer.body()) : List.of();
    List<Receipt> receipts =
        messages.isEmpty()
            ? List.of()
            : Receipt.allOf(answer, messages, ClientClock.SYSTEM.nanos());
    List<Delivery> wanted = new ArrayList<>();
    for (int i = 0; i < messages.size(); i++) {
      Delivery delivery =
          new Delivery(
              connection, group.name(), new Fetched(messages.get(i), broker), receipts.get(i));
      if (selection.takes(messages.get(i))) {
        wanted.add(delivery);
      } else {
        delivery.acknowledge();
      }
    }
    return wanted;
  }

  private Frame popped(String broker, Request pop) {
    try {
      return connection.await(
          nothing(),
          connection.start(broker, pop.within(Request.USUAL_LIMIT_MS), Codes.NOTHING_POPPED));
    } catch (DriverException e) {
      if (e.problem() != Problem.NO_GROUP) {
        // Expires the cached route, because the broker may no longer host the queue.
        brokers = new Brokers(brokers.all(), System.nanoTime());
        throw e;
      }
      connection.createGroup(broker, group.name());
      return connection.await(nothing(), connection.start(broker, pop, Codes.NOTHING_POPPED));
    }
  }

  private CompletableFuture<Boolean> notice(String broker, long pollMs) {
    Request request =
        group.notification(
            subscription.selection().get().of(subscription.topic()),
            pollMs,
            ClientClock.SYSTEM.nowMs());
    return connection.start(broker, request, Set.of()).thenApply(Receiver::hasNews);
  }

  private static boolean hasNews(Frame answer) {
    if (Boolean.parseBoolean(answer.field("pollingFull"))) {
      throw new DriverException(
          Problem.BUSY, "too many consumers are waiting at the server. Retry later");
    }
    return Boolean.parseBoolean(answer.field("hasMsg"));
  }

  private List<String> brokers() {
    Brokers known = brokers;
    if (System.nanoTime() - known.untilNanos() >= 0) {
      List<String> all = connection.brokers(subscription.topic());
      long ageMs = all.isEmpty() ? MISSING_QUEUE_MS : ROUTE_AGE_MS;
      known = new Brokers(all, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ageMs));
      brokers = known;
    }
    return known.all();
  }
}
