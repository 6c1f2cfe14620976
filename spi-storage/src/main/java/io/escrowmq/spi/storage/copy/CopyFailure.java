package io.escrowmq.spi.storage.copy;

import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.OwnCommand;

/** Thrown when a copy fails or differs from its source. The target is then unusable. */
@Internal
public final class CopyFailure extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String remedy;

  public CopyFailure(String message, String remedy, Throwable... cause) {
    super(message, cause.length == 0 ? null : cause[0]);
    this.remedy = OwnCommand.in(remedy);
  }

  /** Returns the action to take, in one sentence. */
  public String remedy() {
    return remedy;
  }
}
