package io.escrowmq.database.store.writing;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteReceipt;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** The errors of writes during an outage of the database. */
public final class WriteFailures {

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  private WriteFailures() {}

  /** Returns the exception for a write that certainly did not happen. */
  public static StorageException.Overloaded notWritten(String reason) {
    return withoutStack(
        new StorageException.Overloaded("nothing was written: " + reason, RETRY_AFTER));
  }

  /** Like {@link #notWritten}, for a batch that failed while the database accepts others. */
  public static StorageException.Overloaded batchNotWritten(String reason) {
    return withoutStack(
        new StorageException.Overloaded("nothing was written: " + reason, RETRY_AFTER, true));
  }

  /** Returns the exception for a write that was sent to the database and got no response. */
  public static StorageException.Unavailable unanswered(
      Duration waited, CompletionStage<WriteReceipt> outcome) {
    return withoutStack(
        StorageException.overdue(
            "the database did not answer within "
                + waited.toMillis()
                + " ms, so the outcome of this write is not known",
            "Check the database's load (its sessions, its disk); the engine recovers"
                + " automatically.",
            outcome));
  }

  /**
   * Removes the stack trace. An unavailable database is not a defect in the code, so one log line
   * is enough.
   */
  public static <T extends StorageException> T withoutStack(T outage) {
    outage.setStackTrace(new StackTraceElement[0]);
    return outage;
  }
}
