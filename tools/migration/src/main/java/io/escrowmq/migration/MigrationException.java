package io.escrowmq.migration;

import io.escrowmq.spi.storage.OwnCommand;
import org.jspecify.annotations.Nullable;

/** Thrown when a migration cannot continue. Carries the reason and a remedy. */
final class MigrationException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Reason reason;
  private final String remedy;

  enum Reason {
    /** An address does not respond. */
    UNREACHABLE,
    /** The cluster rejects the credentials, or none were given. */
    NO_PERMISSION,
    /**
     * The target contains data that this run must not touch, or the source contains data that
     * cannot be copied.
     */
    NOT_POSSIBLE,
    /** The run was aborted, or the copy differs from the data read. */
    FAILED
  }

  MigrationException(Reason reason, String message, String remedy) {
    this(reason, message, remedy, null);
  }

  MigrationException(Reason reason, String message, String remedy, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
    this.remedy = OwnCommand.in(remedy);
  }

  Reason reason() {
    return reason;
  }

  /** Returns the action to take, in one or two sentences. */
  String remedy() {
    return remedy;
  }
}
