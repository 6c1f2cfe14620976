package io.escrowmq.storage.commitlog.views;

/**
 * The location of a visible message.
 *
 * @param body the location of the message's bytes, or of its record batch's envelope
 * @param position the log position of the record that made the message visible, plus the message's
 *     index in a record batch; unique in the store
 * @param batchEntries the number of entries of the message's record batch; 0 for a single message
 */
public record IndexEntry(BodyRef body, long position, long storeTimeMs, int batchEntries) {

  public boolean isBatched() {
    return batchEntries > 0;
  }

  /** Returns the index of the message in its record batch; 0 for a single message. */
  public int indexInBatch() {
    return isBatched() ? (int) (position - body.position()) : 0;
  }

  /** Returns the number of offsets from this message to the end of its record. */
  public int offsetsLeft() {
    return isBatched() ? batchEntries - indexInBatch() : 1;
  }
}
