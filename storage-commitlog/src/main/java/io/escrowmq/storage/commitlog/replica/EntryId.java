package io.escrowmq.storage.commitlog.replica;

/**
 * Identifies an entry of the consensus log.
 *
 * @param epoch the leader epoch (term) in which the entry was accepted
 * @param index increases by one with each entry; 0 for none
 */
public record EntryId(long epoch, long index) {

  /** The id before the first entry. */
  public static final EntryId NONE = new EntryId(0, 0);
}
