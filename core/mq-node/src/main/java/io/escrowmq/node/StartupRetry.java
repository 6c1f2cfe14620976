package io.escrowmq.node;

import io.escrowmq.spi.storage.StorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a single timeout or lost connection of a shared store from aborting a server's start. */
final class StartupRetry {

  private static final Logger log = LoggerFactory.getLogger(StartupRetry.class);
  private static final int MAX_ATTEMPTS = 3;

  private StartupRetry() {}

  /** Runs an idempotent step, and repeats the step after a retriable error. */
  static void run(Runnable step) {
    for (int attempt = 1; ; attempt++) {
      try {
        step.run();
        return;
      } catch (StorageException e) {
        if (e.kind() != StorageException.Kind.RETRIABLE || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        log.warn("a request to the shared store failed, and is repeated: {}", e.getMessage());
      }
    }
  }
}
