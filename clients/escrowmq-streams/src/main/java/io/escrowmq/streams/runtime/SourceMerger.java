package io.escrowmq.streams.runtime;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Feeds the messages of a task runner's input queues to their steps in arrival order. Not
 * thread-safe.
 */
final class SourceMerger {
  private final HandOverWindow window = new HandOverWindow();
  private final TaskRunner.RunnerContext runnerContext;
  private final boolean ordered;
  private List<InputQueue> sources = List.of();
  private long[] senders = {};
  private long lastStamp = ArrivalPosition.NONE;

  /** The number of events that the current round may still take. */
  private int left;

  SourceMerger(TaskRunner.RunnerContext runnerContext) {
    CompiledTopology topology = runnerContext.compiledTopology();
    this.runnerContext = runnerContext;
    this.ordered = topology.ordered();
  }

  void assign(List<InputQueue> queues) {
    List<String> inputs = runnerContext.compiledTopology().plan().inputs();
    sources = queues;
    senders =
        queues.stream()
            .map(it -> it.source.activeTask().name())
            .mapToLong(it ->
                ArrivalPosition.ofQueue(
                    inputs.indexOf(it.topic()), runnerContext.home(), it.number()))
            .toArray();
    window.clear();
  }

  HandOverWindow window() {
    return window;
  }

  /** Whether the merge waits for messages that have not been fetched. */
  boolean isStarved() {
    return ordered
        && sources.stream().anyMatch(it -> it.isStarved() && !it.source.activeTask().isParked());
  }

  /**
   * Takes about {@code maxEvents} events, and returns their number.
   *
   * @param paused whether the repartition queues should drain
   * @param limit a further limit on the stamps
   */
  int run(
      SourceEventProcessor processor,
      UpstreamWatermarks home,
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
      window.add(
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

  private long maxStamp(CommitBatch batch, UpstreamWatermarks home, boolean paused) {
    if (!ordered) {
      return paused ? ArrivalPosition.NONE : ArrivalPosition.UNLIMITED;
    }
    if (batch.repartitionRouter.isAllDirect()) {
      return home.brokerFrontier() - 1;
    }
    // Paused sources still take the remaining events of the last stamp, because the repartition
    // queues cannot drain until they have all events of that stamp.
    return Math.min(window.maxStamp(), paused ? lastStamp : ArrivalPosition.UNLIMITED);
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

  /** Takes the events of one stamp. Returns false if the round must end. */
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
    // Events in memory are sorted only within a round. The round must therefore take all events of
    // its last stamp, even beyond the round's limit.
    boolean whole =
        processor.repartitionRouter().isAllDirect()
            && !runnerContext.compiledTopology().commutative();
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
   * Limits how far a task runner's sources run ahead of the slowest partition in an ordered
   * topology. Partitions sort the events in the heap, so this limit bounds their memory. Not
   * thread-safe.
   */
  static final class HandOverWindow {
    private static final long MAX_BYTES = 8 << 20;

    /** The handed-over events that some partition may not have processed, by round. */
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
     * Returns the highest stamp that the sources may take. The limit never excludes events that the
     * partitions are waiting for.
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
