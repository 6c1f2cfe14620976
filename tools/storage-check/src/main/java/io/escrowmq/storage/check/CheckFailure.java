package io.escrowmq.storage.check;

import org.jspecify.annotations.Nullable;

/** The reason why a check cannot start or continue, with a remedy. */
final class CheckFailure extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int exitCode;
  private final String remedy;

  CheckFailure(int exitCode, String message, String remedy) {
    this(exitCode, message, remedy, null);
  }

  CheckFailure(int exitCode, String message, String remedy, @Nullable Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
    this.remedy = remedy;
  }

  int exitCode() {
    return exitCode;
  }

  String remedy() {
    return remedy;
  }
}
