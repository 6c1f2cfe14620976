package io.escrowmq.stream.coordinator;

/** Thrown when a request violates a rule. Nothing was changed. */
public final class StreamRejectedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String remedy;

  /**
   * Creates the exception.
   *
   * @param problem the problem, without a full stop
   * @param remedy the action that resolves the problem
   */
  public StreamRejectedException(String problem, String remedy) {
    super(problem);
    this.remedy = remedy;
  }

  public String remedy() {
    return remedy;
  }
}
