package io.escrowmq.spring;

/** Thrown when the application is misconfigured. It describes the problem and the remedy. */
public final class SetupException extends IllegalStateException {

  private static final long serialVersionUID = 1L;

  private final String remedy;

  /**
   * Creates the exception for an error in the application's code or settings.
   *
   * @param remedy the remedy, as a sentence
   */
  public SetupException(String problem, String remedy) {
    super(problem);
    this.remedy = remedy;
  }

  /** Returns the remedy. */
  public String remedy() {
    return remedy;
  }

  @Override
  public String getMessage() {
    return super.getMessage() + ". " + remedy;
  }

  /** Returns the problem, without the remedy. */
  public String what() {
    return String.valueOf(super.getMessage());
  }
}
