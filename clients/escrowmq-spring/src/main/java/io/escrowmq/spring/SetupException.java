package io.escrowmq.spring;

/** Something about the application is set up wrongly. Says what, and what to do. */
public final class SetupException extends IllegalStateException {

  private static final long serialVersionUID = 1L;

  private final String remedy;

  /**
   * An error of whoever wrote the application or its settings.
   *
   * @param remedy what to do, as a sentence
   */
  public SetupException(String what, String remedy) {
    super(what);
    this.remedy = remedy;
  }

  /** What to do. */
  public String remedy() {
    return remedy;
  }

  @Override
  public String getMessage() {
    return super.getMessage() + ". " + remedy;
  }

  /** What is wrong, without the remedy. */
  public String what() {
    return String.valueOf(super.getMessage());
  }
}
