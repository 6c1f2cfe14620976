package io.escrowmq.tables.internal;

import java.time.Duration;

/**
 * The row of {@code escrow_outbox_relay} with the time for which the table keeps sent batches. Its
 * column {@code sole_broker} has the milliseconds.
 */
public final class KeepSentRow {
  public static final String NAME = "keep-sent";

  /**
   * The text after an operator has turned keeping off. A table without the row never had a time.
   */
  public static final String OFF = "0";

  private static final Duration MAX_TIME = Duration.ofDays(30);

  private KeepSentRow() {}

  /** Returns the milliseconds of a time, or throws {@link IllegalArgumentException}. */
  public static long checkedMs(Duration time) {
    if (time.compareTo(Duration.ofSeconds(1)) < 0 || time.compareTo(MAX_TIME) > 0) {
      throw new IllegalArgumentException(
          "sent batches can be kept for 1 second to 30 days, not for " + time);
    }
    return time.toMillis();
  }

  /** Returns the milliseconds of a stored text; 0 for an empty text. */
  public static long parse(String text) {
    if (text.isEmpty()) {
      return 0;
    }
    if (!text.matches("[0-9]{1,10}") || Long.parseLong(text) > MAX_TIME.toMillis()) {
      throw new IllegalArgumentException(
          "the row 'keep-sent' of escrow_outbox_relay has '"
              + text
              + "' instead of the milliseconds of at most 30 days; correct or delete the row");
    }
    return Long.parseLong(text);
  }
}
