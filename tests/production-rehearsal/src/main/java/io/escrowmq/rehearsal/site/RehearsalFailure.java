package io.escrowmq.rehearsal.site;

import java.io.Serial;

/**
 * A prerequisite, a command or a check of the rehearsal has failed. The message is complete without
 * a stack trace.
 */
public final class RehearsalFailure extends RuntimeException {
  @Serial private static final long serialVersionUID = 1L;

  public RehearsalFailure(String message) {
    super(message);
  }
}
