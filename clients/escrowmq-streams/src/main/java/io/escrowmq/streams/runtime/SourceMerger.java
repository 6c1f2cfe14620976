package io.escrowmq.streams.runtime;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Feeds the messages of a task runner's input queues to their steps in arrival order. Not
 * thread-safe.
 */
final class SourceMerger {
  private final SourceThrottle throttle = new SourceThrottle();
  private final TaskRunner.RunnerContext runnerContext;
  private final boolean ordered;
  private List<InputQueue> sources = List.of();
  private long[] senders = {};
  private long lastStamp = ArrivalPosition.NONE;

  /** The number of events that the current round may still take. */
  private int left;

  SourceMerger(TaskRunner.RunnerContext runnerContext) {
    CompiledTopology topology = runnerContext.topology();
    this.runnerContext = runnerContext;
    this.ordered = topology.ordered();
  }

  void assign(List<InputQueue> queues) {
    List<String> inputs = runnerContext.topology().plan().inputs();
    sources = queues;
    senders =
        queues.stream()
            .map(it -> it.source.activeTask().name())
            .mapToLong(it ->
                ArrivalPosition.ofQueue(
                    inputs.indexOf(it.topic()), runnerContext.home(), it.number()))
            .toArray();
    throttle.clear();
  }

  SourceThrottle throttle() {
    return throttle;
  }

  /**
   * Whether processing in arrival order must wait for a fetch, because the next message of an input
   * queue exists but has not been fetched.
   */
  boolean isStarved() {
    return ordered
        && sources.stream().anyMatch(it -> it.isStarved() && !it.source.activeTask().isParked());
  }

  /**
   * Processes up to {@code maxEvents} input messages, or more if the last stamp must be completed,
   * and returns their number.
   *
   * @param paused whether reading is paused, so that the repartition queues can drain
   * @param limit the highest stamp (arrival time) that may be processed
   */
  int run(
      SourceEventProcessor processor,
      BrokerProgress home,
      int maxEvents,
      boolean paused,
      long limit) {
    CommitBatch batch = processor.commitBatch();
    long maxStamp = Math.min(limit, maxStamp(batch, home, paused));
    long bytesBefore = batch.outputBuffer.bytes();
    left = maxEvents;
    boolean more = true;
    long stamp = nextStamp();
    while (more && left > 0 && stamp != ArrivalPosition.UNLIMITED && stamp <= maxStamp) {
      more = take(processor, stamp);
      stamp = nextStamp();
    }
    if (ordered) {
      throttle.add(
          batch.number,
          lastStamp,
          batch.repartitionRouter.isAllDirect() ? 0 : batch.outputBuffer.bytes() - bytesBefore);
      markBlocked(stamp > maxStamp);
    }
    return maxEvents - left;
  }

  private void markBlocked(boolean atLimit) {
    boolean waits = atLimit || sources.stream().anyMatch(it -> it.source.activeTask().isParked());
    sources.forEach(it -> it.blocked = waits && it.peek(0) != null);
  }

  private long maxStamp(CommitBatch batch, BrokerProgress home, boolean paused) {
    if (!ordered) {
      return paused ? ArrivalPosition.NONE : ArrivalPosition.UNLIMITED;
    }
    if (batch.repartitionRouter.isAllDirect()) {
      return home.brokerFrontier() - 1;
    }
    // Even while reading is paused, the remaining messages with the last processed stamp are taken.
    // Partitions process a stamp only when they have all its events, so the repartition queues
    // could not drain otherwise.
    return Math.min(throttle.maxStamp(), paused ? lastStamp : ArrivalPosition.UNLIMITED);
  }

  private static boolean canProceed(InputQueue queue) {
    return queue.peek(0) != null && !queue.source.activeTask().isParked();
  }

  private long nextStamp() {
    long lowest = ArrivalPosition.UNLIMITED;
    for (int i = 0; i < sources.size(); i++) {
      InputQueue queue = sources.get(i);
      if (canProceed(queue) || (ordered && !queue.isDrained())) {
        lowest = Math.min(lowest, queue.frontier());
      }
    }
    return lowest;
  }

  /**
   * Processes the messages of all input queues that have the given stamp (arrival time). Returns
   * false if the round must end before all of them are processed.
   */
  private boolean take(SourceEventProcessor processor, long stamp) {
    for (int i = 0; i < sources.size(); i++) {
      InputQueue queue = sources.get(i);
      if (queue.isDrained() || queue.frontier() > stamp) {
        continue;
      }
      if (!take(processor, queue, new ArrivalPosition(stamp, senders[i]))) {
        return false;
      }
    }
    return true;
  }

  private boolean take(SourceEventProcessor processor, InputQueue queue, ArrivalPosition arrival) {
    // Events that are passed in memory are sorted only with the other events of the same round. A
    // round must therefore take all messages with its last stamp, even if that exceeds its event
    // limit.
    boolean whole =
        processor.repartitionRouter().isAllDirect() && !runnerContext.topology().commutative();
    while (canProceed(queue) && queue.frontier() <= arrival.stamp()) {
      if (left <= 0 && !whole) {
        return false;
      }
      left--;
      lastStamp = arrival.stamp();
      if (!processor.run(queue, arrival) && !queue.source.activeTask().isParked()) {
        return false; // The event continues in the next round.
      }
    }
    return !ordered || queue.isDrained() || queue.frontier() > arrival.stamp();
  }

  /**
   * Applies back pressure to a task runner's input topics when too many of its repartitioned events
   * are unprocessed. It applies only to topologies that depend on the order of events: their
   * partitions sort the waiting events on the heap, so the throttle bounds that memory. Not
   * thread-safe.
   */
  static final class SourceThrottle {
    private static final long MAX_BYTES = 8 << 20;

    /**
     * The size of the events that each round wrote to repartition queues, for the rounds that some
     * partition may not have processed yet.
     */
    private final Deque<Round> rounds = new ArrayDeque<>();

    private long bytes;
    private long processedBefore = ArrivalPosition.NONE;

    private record Round(long batch, long lastStamp, long bytes) {}

    void add(long batch, long lastStamp, long sentBytes) {
      if (sentBytes > 0) {
        rounds.add(new Round(batch, lastStamp, sentBytes));
        bytes += sentBytes;
      }
    }

    /** Records the stamp before which all partitions have processed their events. */
    void processedBefore(long stamp) {
      processedBefore = stamp;
      while (!rounds.isEmpty() && rounds.element().lastStamp() < stamp) {
        bytes -= rounds.remove().bytes();
      }
    }

    long processedBefore() {
      return processedBefore;
    }

    /**
     * Returns the highest stamp (arrival time) up to which input messages may be processed. When
     * the byte limit is reached, this is the stamp that the partitions have reached, so that they
     * still receive the events that they need to advance.
     */
    long maxStamp() {
      return bytes < MAX_BYTES ? ArrivalPosition.UNLIMITED : processedBefore;
    }

    void undo(long batch) {
      while (!rounds.isEmpty() && rounds.getLast().batch() == batch) {
        bytes -= rounds.removeLast().bytes();
      }
    }

    void clear() {
      rounds.clear();
      bytes = 0;
    }
  }
}
