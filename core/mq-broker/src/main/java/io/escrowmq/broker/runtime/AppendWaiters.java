package io.escrowmq.broker.runtime;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The requests that block a virtual thread until a message is appended to any of several queues.
 * Thread-safe; only waiting blocks.
 */
public final class AppendWaiters<R extends AppendWaiters.Request> {

  /** Describes the messages that a request waits for. */
  public interface Request {

    /** Returns the name under which the request counts against the limit. */
    String scope();

    List<String> topics();

    /** Whether the request waits for this queue of one of its topics. */
    boolean waitsFor(QueueId queue);
  }

  private final int maxPerScope;
  private final UnaryOperator<String> overloadMessage;
  private final Set<Waiter> waiters = ConcurrentHashMap.newKeySet();
  private final Map<String, Set<Waiter>> byTopic = new ConcurrentHashMap<>();
  private final Map<String, Semaphore> slotsByScope = new ConcurrentHashMap<>();

  /**
   * Creates an empty registry. {@code overloadMessage} describes a scope that has reached its
   * limit.
   */
  public AppendWaiters(int maxPerScope, UnaryOperator<String> overloadMessage) {
    this.maxPerScope = maxPerScope;
    this.overloadMessage = overloadMessage;
  }

  /** A registration that is signaled by new messages until it is closed. */
  public final class Waiter implements AutoCloseable {
    private final R request;
    private final List<String> topics;
    private final Semaphore slots;
    private final Semaphore signals = new Semaphore(0);

    private Waiter(R request, Semaphore slots) {
      this.request = request;
      this.topics = request.topics();
      this.slots = slots;
    }

    /** Forgets earlier signals. Call this method before reading the queues again. */
    public void reset() {
      int _ = signals.drainPermits();
    }

    /** Waits for a signal, and returns false after the timeout. */
    public boolean await(long timeoutMs) throws InterruptedException {
      return signals.tryAcquire(timeoutMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
      if (waiters.remove(this)) {
        for (String topic : topics) {
          byTopic.computeIfPresent(
              topic, (_, all) -> all.remove(this) && all.isEmpty() ? null : all);
        }
        slots.release();
      }
    }
  }

  /** Registers a request, or rejects it if its scope has reached the limit. */
  public Waiter register(R request) {
    Semaphore slots =
        slotsByScope.computeIfAbsent(request.scope(), _ -> new Semaphore(maxPerScope));
    if (!slots.tryAcquire()) {
      throw new BrokerException(
          ErrorCode.OVERLOADED, overloadMessage.apply(request.scope()), "Retry later.");
    }
    Waiter waiter = new Waiter(request, slots);
    waiters.add(waiter);
    for (String topic : waiter.topics) {
      byTopic.compute(
          topic,
          (_, others) -> {
            Set<Waiter> all = others == null ? ConcurrentHashMap.newKeySet(2) : others;
            all.add(waiter);
            return all;
          });
    }
    return waiter;
  }

  public void appended(QueueId queue) {
    for (Waiter waiter : byTopic.getOrDefault(queue.topic(), Set.of())) {
      if (waiter.request.waitsFor(queue)) {
        waiter.signals.release();
      }
    }
  }

  /** Wakes the selected requests after a change other than a new message. */
  public void wake(Predicate<R> selected) {
    waiters.stream().filter(it -> selected.test(it.request)).forEach(it -> it.signals.release());
  }

  public Stream<R> requests() {
    return waiters.stream().map(it -> it.request);
  }

  public Set<String> topics() {
    return byTopic.keySet();
  }
}
