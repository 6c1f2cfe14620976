package io.escrowmq.spring;

/**
 * The listener that was asked failed. What it did in its database was rolled back, and the question
 * is not delivered again: ask again if you still want to know. A {@link SendFailedException},
 * because whoever asks has always met that when there was no answer.
 */
public final class ListenerFailedException extends SendFailedException {

  private static final long serialVersionUID = 1L;

  private final String type;

  ListenerFailedException(String type, String failure) {
    super("The listener failed: " + failure);
    this.type = type;
  }

  /** Name of the class of the listener's exception, which need not be known here. */
  public String type() {
    return type;
  }
}
