package io.escrowmq.light.internal.receiving;

import io.escrowmq.light.internal.FailureSummary;

/**
 * The state of a message, as a report tells it to the broker.
 *
 * @param delayMs the time until a redelivery, or {@link #GROUP_DELAY}
 * @param keyWaits whether a dead letter that results from this outcome blocks its key
 */
public record ReportedOutcome(Kind kind, long delayMs, FailureSummary failure, boolean keyWaits) {

  public static final long GROUP_DELAY = -1;

  private static final FailureSummary NO_FAILURE = new FailureSummary("", "");

  public static final ReportedOutcome RETURNED = returned(0);
  static final ReportedOutcome RUNNING = new ReportedOutcome(Kind.RUNNING, 0, NO_FAILURE, false);
  static final ReportedOutcome ALONE = new ReportedOutcome(Kind.ALONE, 0, NO_FAILURE, false);
  static final ReportedOutcome DONE = new ReportedOutcome(Kind.DONE, 0, NO_FAILURE, false);

  /** The outcomes, with their bytes in a report. */
  public enum Kind {
    RUNNING(0),
    ALONE(1),
    DONE(2),
    FAILED(3),
    RETURNED(4),
    DEAD(5);

    final int code;

    Kind(int code) {
      this.code = code;
    }
  }

  public static ReportedOutcome returned(long delayMs) {
    return new ReportedOutcome(Kind.RETURNED, delayMs, NO_FAILURE, false);
  }

  /** Whether the later messages of the key must wait on the broker. */
  boolean stopsKey() {
    return kind == Kind.FAILED || kind == Kind.RETURNED || (kind == Kind.DEAD && keyWaits);
  }

  boolean mayBeDeadLetter() {
    return kind == Kind.FAILED || kind == Kind.DEAD;
  }

  boolean isRenewal() {
    return kind == Kind.RUNNING || kind == Kind.ALONE;
  }
}
