package io.escrowmq.broker.consuming;

import io.escrowmq.broker.pop.ReadSide;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Pulls that wait for a message, by queue. A waiting pull costs an entry in a map and a timer, no
 * thread. An arrival wakes all pulls of its queue, each on a virtual thread that looks whether the
 * message passes the filter. Thread-safe.
 */
final class PullWaiters {

  private final ReadSide side;
  private final int maxWaiting;
  private final Consumer<PendingPull> resume;
  private final Map<QueueId, List<PendingPull>> waiting = new ConcurrentHashMap<>();
  private final AtomicInteger count = new AtomicInteger();
  private volatile boolean closed;

  /**
   * @param resume goes on with a pull whose queue has something new; may block
   */
  PullWaiters(ReadSide side, int maxWaiting, Consumer<PendingPull> resume) {
    this.side = side;
    this.maxWaiting = maxWaiting;
    this.resume = resume;
  }

  /** Lets the pull wait until something arrives or its time is over. May block for I/O. */
  void park(PendingPull pull) {
    QueueId queue = pull.request.queue();
    if (count.incrementAndGet() > maxWaiting) {
      count.decrementAndGet();
      throw new BrokerException(
          ErrorCode.OVERLOADED,
          maxWaiting + " pulls are waiting for messages already",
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
    pull.setAlarm(side.background(), () -> takeOut(pull, this::answerNothing));
    // What arrived between the last read and now told nobody.
    if (closed) {
      takeOut(pull, this::answerNothing);
    } else if (side.log().bounds(queue).max() > pull.nextOffset) {
      takeOut(pull, resume);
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
        side.background().workers().execute(() -> resume.accept(pull));
      }
    }
  }

  Set<QueueId> queues() {
    return waiting.keySet();
  }

  /** Answers every waiting pull and lets none wait from now on. */
  void close() {
    closed = true;
    waiting
        .keySet()
        .forEach(queue -> {
          List<PendingPull> pulls = waiting.remove(queue);
          if (pulls != null) {
            pulls.forEach(pull -> takeOut(pull, this::answerNothing));
          }
        });
  }

  int count() {
    return count.get();
  }

  private void takeOut(PendingPull pull, Consumer<PendingPull> then) {
    if (!pull.claim()) {
      return;
    }
    count.decrementAndGet();
    waiting.computeIfPresent(
        pull.request.queue(),
        (_, pulls) -> {
          pulls.remove(pull);
          return pulls.isEmpty() ? null : pulls;
        });
    side.background().workers().execute(() -> then.accept(pull));
  }

  private void answerNothing(PendingPull pull) {
    try {
      pull.timedOut(side.log().bounds(pull.request.queue()));
    } catch (RuntimeException e) {
      pull.failed(e);
    }
  }
}
