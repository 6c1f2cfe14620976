package io.escrowmq.stream.coordinator;

/** A request goes against a rule; nothing was changed. */
public final class StreamRefusal extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String remedy;

  /**
   * A refusal.
   *
   * @param what is wrong, without a full stop
   * @param remedy what to do
   */
  public StreamRefusal(String what, String remedy) {
    super(what);
    this.remedy = remedy;
  }

  public String remedy() {
    return remedy;
  }
}
