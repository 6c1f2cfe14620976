package io.escrowmq.light.internal;

import org.jspecify.annotations.Nullable;

/** Says why a {@link RunningCall} was aborted. The call must not commit. */
public final class CallAbortedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final boolean timeout;
  private final transient @Nullable Object attachment;

  public CallAbortedException(String message, boolean timeout) {
    this(message, timeout, null);
  }

  CallAbortedException(String message, boolean timeout, @Nullable Object attachment) {
    super(message);
    this.attachment = attachment;
    this.timeout = timeout;
  }

  /** Whether the call ran out of time or attempts, which is a failure. A shutdown is none. */
  public boolean isTimeout() {
    return timeout;
  }

  /** Returns the state that a call which timed out has {@link RunningCall#attach attached}. */
  public @Nullable Object attachment() {
    return attachment;
  }
}
