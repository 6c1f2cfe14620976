package io.escrowmq.storage.raft;

import java.time.Duration;

/** A group of three that is opened many times. */
public final class TrioProvider extends GroupProvider {

  /** Called by the contract kit through {@code ServiceLoader}. */
  public TrioProvider() {
    super(3, Duration.ofSeconds(2));
  }
}
