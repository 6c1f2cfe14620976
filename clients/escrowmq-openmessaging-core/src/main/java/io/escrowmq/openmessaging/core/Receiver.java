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
 * Takes messages of one queue, each for a time in which it has to be acknowledged. Waiting takes
 * nothing: a consumer that goes away while it waits leaves no message behind. Thread-safe.
 */
public final class Receiver implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Receiver.class);

  /** Most messages of one answer. */
  public static final int MOST_AT_ONCE = 32;

  /** Longer waiting is cut: a year. */
  public static final long LONGEST_WAIT_MS = TimeUnit.DAYS.toMillis(365);

  private static final long ROUTE_AGE_MS = 30_000;

  /** A queue that does not exist yet is looked for again after this time. */
  private static final long MISSING_QUEUE_MS = 1_000;

  private final Connection connection;
  private final Subscription subscription;
  private final Group group;
  private final Map<String, CompletableFuture<Boolean>> notices = new ConcurrentHashMap<>();
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private volatile Brokers brokers = new Brokers(List.of(), System.nanoTime());

  /**
   * What to take.
   *
   * @param group id of the consumer
   * @param selection asked anew for each request
   * @param ackTimeoutMs how long messages are for this consumer only
   */
  public record Subscription(
      String group, String topic, Supplier<Selection> selection, int ackTimeoutMs) {}

  private record Brokers(List<String> all, long untilNanos) {}

  /** Over a connection that stays the caller's. */
  public Receiver(Connection connection, Subscription subscription) {
    this.connection = connection;
    this.subscription = subscription;
    this.group = new Group(subscription.group(), Group.Manner.POP, List.of());
  }

  /**
   * Waits for messages.
   *
   * @return at least one, or none if the time was over or this was closed
   * @throws DriverException if the server refuses, or cannot be reached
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
   * Takes what is there.
   *
   * @throws DriverException if the server refuses, or cannot be reached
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

  /** Waits until there may be messages, without taking them. */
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
      log.trace("Nothing new in {}", subscription.topic(), nothingNew);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DriverException(Problem.TIMED_OUT, nothing() + ": the thread was interrupted", e);
    } catch (ExecutionException e) {
      throw Faults.of(nothing(), e);
    }
  }

  private String nothing() {
    return "no messages of " + subscription.topic();
  }

  /** Ends waiting. Messages that were taken can still be acknowledged. */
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
        // The broker may no longer have the queue.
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
          Problem.BUSY, "too many consumers wait at the server. Try again a little later");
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
