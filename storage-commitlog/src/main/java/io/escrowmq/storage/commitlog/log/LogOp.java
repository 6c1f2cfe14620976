package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.QueueId;

/**
 * One record of a frame in the form that the sequencer needs, either encoded by a writer or decoded
 * by recovery. Message bytes stay in the frame. Each type is named after the corresponding {@link
 * io.escrowmq.spi.storage.Mutation}, if there is one.
 */
public sealed interface LogOp {

  /** A placeholder for a record's time, which means that the store time of its frame applies. */
  long OF_FRAME = Long.MIN_VALUE;

  /** Returns the offset of the record in its frame. */
  int recordAt();

  /** The offset of a message from the start of its record, and the message size. */
  record Body(int offset, int size) {}

  /**
   * Appends a message to a queue. The store time is {@link #OF_FRAME} for a new message, and the
   * original time for a message restored from another store.
   */
  record Append(int recordAt, QueueId queue, Body body, IndexKeys keys, long storeTimeMs)
      implements LogOp {
    public boolean isRestored() {
      return storeTimeMs != OF_FRAME;
    }
  }

  /**
   * Appends a record batch; {@code body} locates the envelope, the single message that wraps the
   * batch.
   */
  record AppendBatch(int recordAt, QueueId queue, Body body, IndexKeys keys, int entries)
      implements LogOp {}

  /**
   * Stores a held message. The entry's {@code heldAtMs} is {@code OF_FRAME} for a new hold, and the
   * original time for a hold restored from another store.
   */
  record Hold(int recordAt, HoldEntry entry, Body body, IndexKeys keys) implements LogOp {}

  record Release(int recordAt, HoldId id) implements LogOp {}

  record Discard(int recordAt, HoldId id) implements LogOp {}

  record Reschedule(int recordAt, HoldId id, HoldKind kind, long wakeAtMs, Bytes attributes)
      implements LogOp {}

  record Put(int recordAt, String table, Bytes key, Bytes value) implements LogOp {}

  record Delete(int recordAt, String table, Bytes key) implements LogOp {}

  record Trim(int recordAt, QueueId queue, long newMinOffset) implements LogOp {}

  record Begin(int recordAt, QueueId queue, long firstOffset) implements LogOp {}

  record Decided(int recordAt, HoldId id, HoldStatus status) implements LogOp {}

  /**
   * Written by retention: the body of an undecided held message, copied from an expiring segment.
   */
  record MoveHeld(int recordAt, long fromPosition, HoldId id, Body body) implements LogOp {}

  /** Written by retention: the body of a visible message, copied from an expiring segment. */
  record MoveVisible(int recordAt, long fromPosition, long queueUid, long queueOffset, Body body)
      implements LogOp {}

  /**
   * Written by the leader's retention in replicated logs, so that all members expire the same data.
   *
   * @param boundary the log position before which no data is needed
   * @param firstTimeMs the oldest store time of the remaining data
   * @param decisionsBeforeMs decisions made before this time may be deleted
   */
  record Expired(int recordAt, long boundary, long firstTimeMs, long decisionsBeforeMs)
      implements LogOp {}
}
