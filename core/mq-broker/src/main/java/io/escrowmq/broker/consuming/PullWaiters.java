package io.escrowmq.broker.consuming;

import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Holds the pulls that wait for messages, by queue. A waiting pull costs a map entry and a timer,
 * but no thread. An append wakes all pulls of its queue, each on a virtual thread that checks
 * whether the message passes the pull's filter. Thread-safe.
 */
final class PullWaiters {

  private final Storage storage;
  private final BrokerRuntime runtime;
  private final PullLimits limits;
  private final int maxWaiting;
  private final Consumer<PendingPull> resume;
  private final Map<QueueId, List<PendingPull>> waiting = new ConcurrentHashMap<>();
  private final AtomicInteger count = new AtomicInteger();
  private volatile boolean closed;

  /**
   * @param resume continues a pull whose queue has new messages; may block
   */
  PullWaiters(
      Storage storage,
      BrokerRuntime runtime,
      PullLimits limits,
      int maxWaiting,
      Consumer<PendingPull> resume) {
    this.storage = storage;
    this.runtime = runtime;
    this.limits = limits;
    this.maxWaiting = maxWaiting;
    this.resume = resume;
  }

  /** Parks the pull until a message arrives or the pull times out. May block for I/O. */
  void park(PendingPull pull) {
    QueueId queue = pull.request.queue();
    if (count.incrementAndGet() > maxWaiting) {
      count.decrementAndGet();
      throw new BrokerException(
          ErrorCode.OVERLOADED,
          maxWaiting + " pulls are already waiting for messages",
          "Pull again later, or raise the limit on waiting pulls.");
    }
    pull.park();
    waiting.compute(
        queue,
        (_, pulls) -> {
          List<PendingPull> list = pulls == null ? new ArrayList<>(1) : pulls;
          list.add(pull);
          return list;
        });
    pull.scheduleTimeout(runtime, () -> unpark(pull, this::respondEmpty));
    // Check again, because an append or a close between the last read and the registration above
    // would not have woken this pull.
    if (closed) {
      unpark(pull, this::respondEmpty);
    } else if (limits.hasMissedWakeUp(pull)
        || (!limits.isHeld(pull) && storage.log().bounds(queue).max() > pull.nextOffset)) {
      unpark(pull, resume);
    }
  }

  void appended(QueueId queue) {
    List<PendingPull> woken = waiting.remove(queue);
    if (woken == null) {
      return;
    }
    for (PendingPull pull : woken) {
      if (pull.claim()) {
        count.decrementAndGet();
        runtime.workers().execute(() -> resume.accept(pull));
      }
    }
  }

  /** Wakes all pulls of the group. */
  void wake(String group) {
    for (QueueId queue : waiting.keySet()) {
      find(queue, it -> it.consumerGroup().equals(group)).forEach(pull -> unpark(pull, resume));
    }
  }

  /** Completes the matching pulls without messages after the delay. */
  void endAfter(long delayMs, QueueId queue, Predicate<PullRequest> matches) {
    for (PendingPull pull : find(queue, matches)) {
      if (take(pull)) {
        runtime.blockingAfter(delayMs, () -> respondEmpty(pull));
      }
    }
  }

  private List<PendingPull> find(QueueId queue, Predicate<PullRequest> matches) {
    List<PendingPull> found = new ArrayList<>();
    waiting.computeIfPresent(
        queue,
        (_, pulls) -> {
          pulls.stream().filter(pull -> matches.test(pull.request)).forEach(found::add);
          return pulls;
        });
    return found;
  }

  Set<QueueId> queues() {
    return waiting.keySet();
  }

  /** Completes all waiting pulls and stops new pulls from waiting. */
  void close() {
    closed = true;
    waiting
        .keySet()
        .forEach(queue -> {
          List<PendingPull> pulls = waiting.remove(queue);
          if (pulls != null) {
            pulls.forEach(pull -> unpark(pull, this::respondEmpty));
          }
        });
  }

  int count() {
    return count.get();
  }

  private void unpark(PendingPull pull, Consumer<PendingPull> then) {
    if (take(pull)) {
      runtime.workers().execute(() -> then.accept(pull));
    }
  }

  /** Removes a waiting pull. Returns false if another thread has claimed the pull. */
  private boolean take(PendingPull pull) {
    if (!pull.claim()) {
      return false;
    }
    count.decrementAndGet();
    waiting.computeIfPresent(
        pull.request.queue(),
        (_, pulls) -> {
          pulls.remove(pull);
          return pulls.isEmpty() ? null : pulls;
        });
    return true;
  }

  private void respondEmpty(PendingPull pull) {
    try {
      pull.timedOut(storage.log().bounds(pull.request.queue()));
    } catch (RuntimeException e) {
      pull.failed(e);
    }
  }
}
