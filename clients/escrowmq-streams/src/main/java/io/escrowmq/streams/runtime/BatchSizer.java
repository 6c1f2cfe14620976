package io.escrowmq.streams.runtime;

import java.util.List;

/**
 * Chooses the number of events per round. A batch, which ends with one commit, consists of rounds,
 * and each round runs some events through all steps. The size of a round's output is unknown in
 * advance, so the count is derived from the previous round. A batch that turns out too large for
 * one commit is rolled back and rerun with fewer events. Not thread-safe.
 */
final class BatchSizer {
  /**
   * The minimum number of events per round. If a batch is too large for a commit even with this
   * number, the next events are processed one at a time, and pass through the broker's repartition
   * queues instead of memory. A single event always fits into a commit.
   */
  private static final int MIN_EVENTS = 8;

  /**
   * The maximum number of events per round. The limit is low enough that the objects created for
   * the events become garbage before the garbage collector has to copy them.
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
   * The maximum duration of the first batch after tasks were assigned. The batch is short so that
   * the first results are committed quickly: consumers have received no results since the tasks'
   * previous owner stopped.
   */
  private static final long FIRST_BATCH_MS = 8;

  private long maxBatchMs = FIRST_BATCH_MS;
  private int events = 64;
  private int singlesLeft;

  /**
   * True while a batch that was too large is being rerun. Such a batch is limited to one round.
   * Otherwise, rounds with little output could raise the event count again, and the batch could
   * overflow again on every attempt.
   */
  private boolean rerun;

  int events() {
    return isSingle() ? 1 : events;
  }

  boolean isSingle() {
    return singlesLeft > 0;
  }

  /**
   * Adjusts the number of events for the next round to the output size and the duration of the
   * round that has just ended.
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

  /** Makes the next batches short. Called when the task runner's set of tasks has changed. */
  void slowStart() {
    maxBatchMs = FIRST_BATCH_MS;
  }

  /** Called when a batch has ended with a commit. */
  void committed() {
    rerun = false;
    maxBatchMs = Math.min(MAX_BATCH_MS, GROWTH * maxBatchMs);
  }

  /** Reduces the number of events per round, after a batch was too large for one commit. */
  void overflowed() {
    rerun = true;
    singlesLeft = events == MIN_EVENTS ? MIN_EVENTS : 0;
    events = Math.max(MIN_EVENTS, events / 4);
  }

  /**
   * Divides a budget of events evenly among the queues that have events, by raising their {@link
   * InputQueue#allowed} counts. {@code turn} selects the queue that is served first, so that no
   * queue is always last. Returns the unused part of the budget.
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
