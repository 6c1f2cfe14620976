package io.escrowmq.spring;

/** A message is not known to be stored, or has no answer. */
public class SendFailedException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  SendFailedException(String message) {
    super(message);
  }

  SendFailedException(String message, Throwable cause) {
    super(message, cause);
  }
}
