package io.escrowmq.spi.storage;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The base class of all storage errors. The message states the error, its location and its reason;
 * the remedy states the action to take.
 */
public abstract sealed class StorageException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Kind kind;
  private final String remedy;

  private StorageException(Kind kind, String message, String remedy, Throwable... cause) {
    super(OwnCommand.in(message), cause.length == 0 ? null : cause[0]);
    this.kind = kind;
    this.remedy = OwnCommand.in(remedy);
  }

  /**
   * Creates an error for a request that a retry cannot fix: the caller must change the request or a
   * setting.
   */
  public static Unavailable refused(String message, String remedy, Throwable... cause) {
    return new Unavailable(Kind.USER, message, remedy, cause);
  }

  /** Creates an error for a request that may succeed later. */
  public static Unavailable retriable(String message, String remedy, Throwable... cause) {
    return new Unavailable(Kind.RETRIABLE, message, remedy, cause);
  }

  /**
   * Creates the error that ends the wait for one write, which the engine is still committing.
   *
   * @param outcome completes as the write's stage would have without a deadline, and before the
   *     receipt of any later batch
   */
  public static Unavailable overdue(
      String message, String remedy, CompletionStage<WriteReceipt> outcome) {
    Unavailable failure = retriable(message, remedy);
    failure.lateOutcome = new LateOutcome(outcome);
    return failure;
  }

  /** Creates an error that persists until an operator acts. */
  public static Unavailable fatal(String message, String remedy, Throwable... cause) {
    return new Unavailable(Kind.FATAL, message, remedy, cause);
  }

  /** The category of an error, which determines the required reaction. */
  public enum Kind {
    /** The request is invalid. */
    USER,
    /** Try again later. */
    RETRIABLE,
    /** The engine is read-only or closed until an operator acts. */
    FATAL
  }

  /** Returns the category of the error. */
  public Kind kind() {
    return kind;
  }

  /** Returns the action to take, in one sentence. */
  public String remedy() {
    return remedy;
  }

  /** Another server has taken over the writer's lease, so the writer must stop. */
  public static final class Fenced extends StorageException {
    private static final long serialVersionUID = 1L;
    private static final String REMEDY =
        "Another server owns this scope. This server must stop writing until it has"
            + " acquired the lease again.";

    public Fenced(String scope, long expectedEpoch, long actualEpoch) {
      super(
          Kind.FATAL,
          "the lease of %s has epoch %s, but the write requires epoch %s"
              .formatted(scope, actualEpoch, expectedEpoch),
          REMEDY);
    }

    /** Creates the error for a writer that does not know the new owner's epoch. */
    public Fenced(String message) {
      super(Kind.FATAL, message, REMEDY);
    }
  }

  /** Too many writes are in flight; the batch was not applied. */
  public static final class Overloaded extends StorageException {
    private static final long serialVersionUID = 1L;

    private final Duration retryAfter;
    private final boolean batchSpecific;

    public Overloaded(String message, Duration retryAfter) {
      this(message, retryAfter, false);
    }

    /** Creates the exception; see {@link #isBatchSpecific}. */
    public Overloaded(String message, Duration retryAfter, boolean batchSpecific) {
      super(Kind.RETRIABLE, message, "Retry after " + retryAfter.toMillis() + " ms.");
      this.retryAfter = retryAfter;
      this.batchSpecific = batchSpecific;
    }

    /**
     * Whether the store accepts other batches. A caller that has combined independent writes should
     * then retry them separately, so that one of them cannot block the others.
     */
    public boolean isBatchSpecific() {
      return batchSpecific;
    }

    /** Returns the suggested delay before a retry. */
    public Duration retryAfter() {
      return retryAfter;
    }
  }

  /**
   * The store is out of space. Writes are rejected until space is available again; reads continue.
   */
  public static final class Full extends StorageException {
    private static final long serialVersionUID = 1L;

    public Full(String message, Throwable... cause) {
      super(
          Kind.RETRIABLE,
          message,
          "Free disk space or shorten the retention; writes resume automatically.",
          cause);
    }
  }

  /** Stored data does not match its checksum. */
  public static final class Corrupt extends StorageException {
    private static final long serialVersionUID = 1L;

    public Corrupt(String message, Throwable... cause) {
      super(
          Kind.FATAL,
          message,
          "Keep the files as they are; restore this directory from a backup or a replica.",
          cause);
    }
  }

  /**
   * The device or database is not responding or has failed. The outcome of a pending write is
   * unknown.
   */
  public static final class Unavailable extends StorageException {
    private static final long serialVersionUID = 1L;

    private transient @Nullable LateOutcome lateOutcome;

    public Unavailable(Kind kind, String message, String remedy, Throwable... cause) {
      super(kind, message, remedy, cause);
    }

    /**
     * Returns the real outcome if this error comes from {@link #overdue}. A wrapper of a store
     * follows it.
     */
    public Optional<LateOutcome> lateOutcome() {
      return Optional.ofNullable(lateOutcome);
    }
  }

  /** A message, key, value or batch exceeds its limit. */
  public static final class TooLarge extends StorageException {
    private static final long serialVersionUID = 1L;

    public TooLarge(String what, long size, long limit) {
      super(
          Kind.USER,
          what + " has size " + size + ", the limit is " + limit,
          "Split the data, or store the payload elsewhere and send a reference.");
    }
  }

  /** The store was closed. */
  public static final class Closed extends StorageException {
    private static final long serialVersionUID = 1L;

    public Closed() {
      super(Kind.FATAL, "the store is closed", "Open it again, or start the server.");
    }
  }
}
