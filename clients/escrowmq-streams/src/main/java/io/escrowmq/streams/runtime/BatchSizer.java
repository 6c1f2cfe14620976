package io.escrowmq.streams.runtime;

import java.util.List;

/**
 * Decides how many events each round of a batch runs through all steps. The size of their output is
 * unknown in advance, so the count is derived from the previous round, and a batch that turns out
 * too large is rerun with fewer events. Not thread-safe.
 */
final class BatchSizer {
  /**
   * The smallest round. If a batch of such rounds is still too large, events are processed one at a
   * time and through the repartition queues, so that every commit fits.
   */
  private static final int MIN_EVENTS = 8;

  /**
   * Small enough that the objects created for the events become garbage before the collector has to
   * copy them.
   */
  static final int MAX_EVENTS = 2_048;

  private static final int GROWTH = 4;
  private static final double TARGET_FILL = 0.15;
  private static final double TARGET_ROUND_MS = 100;

  /**
   * A batch starts no further round once it has used this fraction of a commit's capacity, or has
   * run for {@link #MAX_BATCH_MS}.
   */
  private static final double MAX_FILL = 0.75;

  private static final long MAX_BATCH_MS = 500;

  /**
   * The duration limit for the first batch of newly assigned tasks, whose consumers have been
   * waiting since the previous owner stopped.
   */
  private static final long FIRST_BATCH_MS = 8;

  private long maxBatchMs = FIRST_BATCH_MS;
  private int events = 64;
  private int singlesLeft;

  /**
   * A rerun has only one round. Otherwise, cheap rounds could raise the count again and lead to the
   * same overflow for ever.
   */
  private boolean rerun;

  int events() {
    return isSingle() ? 1 : events;
  }

  boolean isSingle() {
    return singlesLeft > 0;
  }

  /**
   * Called when a round has ended.
   *
   * @param fill the fraction of a commit that the round used, from 0 to 1
   */
  void onRoundEnded(int taken, double fill, long tookMs) {
    if (isSingle()) {
      singlesLeft -= Math.min(1, taken);
    } else if (taken >= events / 2 || tookMs > TARGET_ROUND_MS) {
      double factor =
          Math.min(
              GROWTH,
              Math.min(TARGET_FILL / Math.max(0, fill), TARGET_ROUND_MS / (double) (tookMs + 1)));
      events = (int) Math.max(MIN_EVENTS, Math.min(MAX_EVENTS, taken * factor));
    }
  }

  boolean hasRoom(double fill, long tookMs) {
    return !rerun && fill < MAX_FILL && tookMs < maxBatchMs;
  }

  /** Called when the task runner's set of tasks has changed. */
  void slowStart() {
    maxBatchMs = FIRST_BATCH_MS;
  }

  /** Called when a batch has ended with a commit. */
  void committed() {
    rerun = false;
    maxBatchMs = Math.min(MAX_BATCH_MS, GROWTH * maxBatchMs);
  }

  /** Called when a batch was too large. */
  void overflowed() {
    rerun = true;
    singlesLeft = events == MIN_EVENTS ? MIN_EVENTS : 0;
    events = Math.max(MIN_EVENTS, events / 4);
  }

  /**
   * Distributes events evenly over the inputs, starting at a rotating input. Returns the number
   * left over.
   */
  static int allot(List<InputQueue> inputQueues, int events, long turn) {
    int left = events;
    int wanting = (int) inputQueues.stream().filter(BatchSizer::hasMoreEvents).count();
    while (left > 0 && wanting > 0) {
      int share = Math.max(1, left / wanting);
      for (int i = 0; i < inputQueues.size() && left > 0; i++) {
        InputQueue inputQueue = inputQueues.get((int) ((turn + i) % inputQueues.size()));
        if (hasMoreEvents(inputQueue)) {
          int more = Math.min(Math.min(share, left), inputQueue.available() - inputQueue.allowed);
          inputQueue.allowed += more;
          left -= more;
          wanting -= hasMoreEvents(inputQueue) ? 0 : 1;
        }
      }
    }
    return left;
  }

  private static boolean hasMoreEvents(InputQueue inputQueue) {
    return inputQueue.available() > inputQueue.allowed
        && !inputQueue.source.activeTask().isParked();
  }
}
