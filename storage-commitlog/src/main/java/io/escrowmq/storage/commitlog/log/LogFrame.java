package io.escrowmq.storage.commitlog.log;

import java.util.List;

/**
 * A verified frame, as read from disk. Its records refer to bytes in the {@code LogScanner}'s
 * buffer, which are valid only until the scanner moves on.
 *
 * @param position the log position of the first byte
 * @param length the length in bytes, including padding
 * @param pad whether the frame only fills the rest of its segment
 * @param durable the log position that had been synced when the frame was sequenced
 * @param ops the records
 * @param decisions the outcome of each record
 */
public record LogFrame(
    long position,
    int length,
    boolean pad,
    long storeTimeMs,
    long durable,
    List<LogOp> ops,
    List<Decision> decisions) {

  public long end() {
    return position + length;
  }

  /** The sequencer's outcome code for a record, and the assigned queue offset; 0 if none. */
  public record Decision(int outcomeCode, long queueOffset) {}
}
