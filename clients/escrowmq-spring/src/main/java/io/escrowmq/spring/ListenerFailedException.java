package io.escrowmq.spring;

/**
 * Thrown when the listener that received a request has failed. The listener's database changes were
 * rolled back, and the request is not redelivered; send it again to retry. This is a {@link
 * SendFailedException}, because callers already catch that type for a missing reply.
 */
public final class ListenerFailedException extends SendFailedException {

  private static final long serialVersionUID = 1L;

  private final String type;

  /** Creates the exception from the class name and the description of the listener's exception. */
  public ListenerFailedException(String type, String failure) {
    super("The listener failed: " + failure);
    this.type = type;
  }

  /**
   * Returns the class name of the listener's exception; that class need not be on the requester's
   * class path.
   */
  public String type() {
    return type;
  }
}
