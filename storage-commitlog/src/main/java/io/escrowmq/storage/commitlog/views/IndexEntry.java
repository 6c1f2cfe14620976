package io.escrowmq.storage.commitlog.views;

/**
 * The location of a visible message.
 *
 * @param body the message, or the envelope of its record batch
 * @param position the message's address, unique in the store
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
