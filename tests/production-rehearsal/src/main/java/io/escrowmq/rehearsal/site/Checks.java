package io.escrowmq.rehearsal.site;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Callable;

/** The assertions of the rehearsal. Each prints its claim when the claim holds. */
public final class Checks {
  /** The limit of every wait and command. It only ends a run that hangs. */
  public static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(20);

  private Checks() {}

  public static void require(String claim, boolean holds) {
    if (!holds) {
      throw new RehearsalFailure("This is not true: " + claim);
    }
    Progress.print("ok: " + claim);
  }

  /**
   * Waits for a condition. An {@code IOException} counts as false, because servers are unavailable
   * during a fault.
   */
  public static void await(String claim, Callable<Boolean> condition) throws Exception {
    await(claim, condition, () -> "");
  }

  /** Waits for a condition, and adds the current state to each report of a long wait. */
  public static void await(String claim, Callable<Boolean> condition, Callable<String> state)
      throws Exception {
    Instant deadline = Instant.now().plus(TIMEOUT);
    Instant nextReport = Instant.now().plus(REPORT_INTERVAL);
    String lastError = "";
    while (Instant.now().isBefore(deadline)) {
      try {
        if (condition.call()) {
          Progress.print("ok: " + claim);
          return;
        }
        lastError = "";
      } catch (IOException e) {
        lastError = " (" + e + ")";
      }
      if (Instant.now().isAfter(nextReport)) {
        Progress.print("waiting until " + claim + (lastError.isEmpty() ? state.call() : lastError));
        nextReport = Instant.now().plus(REPORT_INTERVAL);
      }
      Thread.sleep(POLL_INTERVAL);
    }
    throw new RehearsalFailure(
        "This is not true after " + TIMEOUT.toMinutes() + " minutes: " + claim + lastError);
  }

  /** Lets the load run until the given time, for steps whose subject is a duration. */
  public static void runUntil(Instant end, String purpose) throws InterruptedException {
    Duration remaining = Duration.between(Instant.now(), end);
    if (remaining.isPositive()) {
      Progress.print("running for " + remaining.toSeconds() + " s more, " + purpose);
      Thread.sleep(remaining);
    }
  }
}
