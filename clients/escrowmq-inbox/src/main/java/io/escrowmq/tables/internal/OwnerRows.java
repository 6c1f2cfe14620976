package io.escrowmq.tables.internal;

/** The rows of {@code escrow_outbox_relay} that both relays and an operator's commands write. */
public final class OwnerRows {
  /** The row whose column {@code sole_broker} has the {@link TableOwner}. */
  public static final String OWNER = "owner";

  /** The row with the id of the cluster that the rows of brokers refer to. */
  public static final String POSITIONS = "positions";

  /**
   * Followed by that id: the column {@code source_id} of {@link #POSITIONS} after a move. A relay
   * of 1.1.0 deletes the kept batches if it finds a former cluster in the usual column.
   */
  public static final String MOVED = "moved:";

  /** Begins the broker's name of a disposable cluster's kept batches. No cluster gets them. */
  public static final String TEST_BATCHES = "test:";

  /** The row that identifies the database server, or marks the table as a refused copy. */
  public static final String DATABASE = "database";

  /** Followed by a broker's name: the row with the last batch that the broker has acknowledged. */
  public static final String SENT = "sent:";

  /**
   * The assignments that end the lease of a running relay. No relay has this holder, so the next
   * relay waits for the lease's timeout, within which the former holder stops.
   */
  public static final String REVOKE_LEASE = "holder = -1, epoch = epoch + 1 where name = 'lease'";

  private OwnerRows() {}
}
