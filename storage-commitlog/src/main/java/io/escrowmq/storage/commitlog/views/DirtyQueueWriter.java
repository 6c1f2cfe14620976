package io.escrowmq.storage.commitlog.views;

/**
 * Writes the changed queues to the database in short steps before a checkpoint, so that the
 * checkpoint itself is short however many queues there are. The rows become durable only when the
 * checkpoint flushes the database. Confined to the sequencer.
 */
final class DirtyQueueWriter {

  /** The number of queues in one step, and the number that may be left for the checkpoint. */
  static final int QUEUES_PER_STEP = 512;

  /**
   * Limits the steps before a checkpoint to this many passes over the initial number of dirty
   * queues. If queues change faster than they are written, the checkpoint itself writes the rest.
   */
  private static final int MAX_PASSES = 3;

  private static final long NOT_BEGUN = -1;

  private final QueuesView queues;
  private long stepsLeft = NOT_BEGUN;

  DirtyQueueWriter(QueuesView queues) {
    this.queues = queues;
  }

  /** Returns true from the first step until the next checkpoint. */
  boolean hasBegun() {
    return stepsLeft != NOT_BEGUN;
  }

  /**
   * Writes {@code QUEUES_PER_STEP} changed queues, if more than that many are left. All staged
   * changes of the views must have been published.
   *
   * @return true if the checkpoint may start: at most one step's queues are left, or the steps are
   *     used up
   */
  boolean advance(ViewWriteBatch viewWriteBatch) {
    if (queues.dirtyCount() <= QUEUES_PER_STEP || stepsLeft == 0) {
      return true;
    }
    if (!hasBegun()) {
      stepsLeft = (long) MAX_PASSES * queues.dirtyCount() / QUEUES_PER_STEP;
    }
    stepsLeft--;
    queues.writeDirty(QUEUES_PER_STEP, viewWriteBatch);
    viewWriteBatch.write();
    return false;
  }

  /** Resets the step count for the next checkpoint. Must be called at each checkpoint. */
  void reset() {
    stepsLeft = NOT_BEGUN;
  }
}
