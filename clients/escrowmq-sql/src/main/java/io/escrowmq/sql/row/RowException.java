package io.escrowmq.sql.row;

/**
 * Thrown for a row that cannot be read, computed or written. The script's {@code on-error} setting
 * determines how the row is handled.
 */
public final class RowException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public RowException(String message) {
    super(message, null, false, false);
  }

  /**
   * Returns only the message, because the text becomes the cause of a dead letter or parked task.
   */
  @Override
  @SuppressWarnings("OverrideThrowableToString")
  public String toString() {
    return String.valueOf(getMessage());
  }
}
