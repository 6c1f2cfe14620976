package io.escrowmq.storage.jdbc.owners;

import java.security.SecureRandom;

/** Generates the source of an intake. */
final class SourceRandomness {
  private SourceRandomness() {}

  static long next() {
    return new SecureRandom().nextLong(Long.MAX_VALUE);
  }
}
