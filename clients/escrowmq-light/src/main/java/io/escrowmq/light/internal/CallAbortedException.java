package io.escrowmq.light.internal;

/** Says why a {@link RunningCall} was aborted. The call must not commit. */
public final class CallAbortedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final boolean timeout;

  public CallAbortedException(String message, boolean timeout) {
    super(message);
    this.timeout = timeout;
  }

  /** Whether the call exceeded its deadline, which is a failed attempt. A shutdown is none. */
  public boolean isTimeout() {
    return timeout;
  }
}
