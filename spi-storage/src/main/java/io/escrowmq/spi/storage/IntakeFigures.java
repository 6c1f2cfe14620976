package io.escrowmq.spi.storage;

/**
 * The metrics of an {@link IntakeTable} (an outbox table): its backlog and its rejected rows.
 *
 * @param waitingRows the committed rows that have not been moved yet, counted up to {@link
 *     #MAX_COUNTED}
 * @param oldestMs the age of the oldest waiting row in milliseconds; 0 if there is none
 * @param rejectedRows the rows that were set aside because they can never be sent, counted up to
 *     the same limit
 */
public record IntakeFigures(long waitingRows, long oldestMs, long rejectedRows) {

  /** The limit on row counts, which bounds the cost of counting. */
  public static final int MAX_COUNTED = 100_000;

  /**
   * @deprecated Use {@link #MAX_COUNTED}.
   */
  @Deprecated public static final int MOST_COUNTED = MAX_COUNTED;

  /** The value before any statistics are available. */
  public static final IntakeFigures NONE = new IntakeFigures(0, 0, 0);
}
