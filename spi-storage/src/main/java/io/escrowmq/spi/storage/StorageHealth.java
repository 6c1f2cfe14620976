package io.escrowmq.spi.storage;

/**
 * Whether a store accepts writes.
 *
 * @param reason one sentence; empty when healthy
 * @param remedy the action that the operator should take; empty when healthy
 * @param needsReopen whether the store has lost writes that the node's in-memory state still
 *     reflects. The store then stays {@link State#DOWN}; the node closes the store and starts again
 *     from the stored data
 */
public record StorageHealth(State state, String reason, String remedy, boolean needsReopen) {

  /** Creates the health of a store that need not be opened again. */
  public StorageHealth(State state, String reason, String remedy) {
    this(state, reason, remedy, false);
  }

  public StorageHealth {
    reason = OwnCommand.in(reason);
    remedy = OwnCommand.in(remedy);
  }

  /** The healthy state. */
  public static final StorageHealth UP = new StorageHealth(State.UP, "", "");

  /** The store was closed. */
  public static final StorageHealth CLOSED =
      new StorageHealth(State.DOWN, "the store is closed", "Open it again, or start the server.");

  /** The health states, from best to worst. */
  public enum State {
    /** Reads and writes work. */
    UP,
    /** Reads and writes work, but the store needs attention. */
    DEGRADED,
    /**
     * Reads work. Messages are rejected until there is space, while batches without messages
     * (decisions, table rows) may succeed. Recovers automatically.
     */
    FULL,
    /** Reads work. Writes are rejected until the server is restarted. */
    READ_ONLY,
    /** Closed, or unable to read. */
    DOWN
  }

  /** True if writes are accepted. */
  public boolean writable() {
    return state == State.UP || state == State.DEGRADED;
  }
}
