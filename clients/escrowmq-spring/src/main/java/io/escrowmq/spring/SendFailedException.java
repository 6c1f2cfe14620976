package io.escrowmq.spring;

/** Thrown when a message is not known to be stored, or a request receives no reply. */
public class SendFailedException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public SendFailedException(String message) {
    super(message);
  }

  public SendFailedException(String message, Throwable cause) {
    super(message, cause);
  }
}
