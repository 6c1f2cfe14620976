package io.escrowmq.node;

import io.escrowmq.spi.storage.OwnCommand;
import org.jspecify.annotations.Nullable;

/** Thrown when a copy between stores fails. Carries the reason and a remedy. */
public final class StorageCopyException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Reason reason;
  private final String remedy;

  /** The reason why the copy failed. */
  public enum Reason {
    /** The source does not exist. */
    NO_SOURCE,
    /** A store is in use, not empty, unhealthy or cannot be opened; nothing was written. */
    NOT_USABLE,
    /** The copy was aborted or differs from the source; the target is unusable. */
    FAILED
  }

  /** Creates an exception with a remedy of one or two sentences. */
  public StorageCopyException(
      Reason reason, String message, String remedy, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
    this.remedy = OwnCommand.in(remedy);
  }

  /** Creates the exception for a store or backup that cannot be used; nothing has been written. */
  public static StorageCopyException notUsable(String message, String remedy) {
    return new StorageCopyException(Reason.NOT_USABLE, message, remedy, null);
  }

  public Reason reason() {
    return reason;
  }

  public String remedy() {
    return remedy;
  }
}
