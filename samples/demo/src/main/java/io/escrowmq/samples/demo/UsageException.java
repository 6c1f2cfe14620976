package io.escrowmq.samples.demo;

import java.io.Serial;

/** The command line is invalid. The message gives the reason. */
public final class UsageException extends Exception {
  @Serial private static final long serialVersionUID = 1L;

  public UsageException(String message) {
    super(message);
  }
}
