package io.escrowmq.spi.storage;

/**
 * The status of a hold id in the store.
 *
 * @param queueOffset the offset of the released message, otherwise -1
 * @param position the position of the released message, otherwise -1. A decision restored from
 *     another store has the value that the restore supplied, which is -1 if the message has no
 *     position in this store
 * @param decidedAtMs the store time of the release or discard, otherwise -1
 */
public record HoldStatus(State state, long queueOffset, long position, long decidedAtMs) {

  /** Held, neither released nor discarded. */
  public static final HoldStatus HELD = new HoldStatus(State.HELD, -1, -1, -1);

  /** Never held, or decided longer ago than {@code StorageSettings.decisionRetention}. */
  public static final HoldStatus UNKNOWN = new HoldStatus(State.UNKNOWN, -1, -1, -1);

  /** The four states of an id. */
  public enum State {
    HELD,
    RELEASED,
    DISCARDED,
    UNKNOWN
  }
}
