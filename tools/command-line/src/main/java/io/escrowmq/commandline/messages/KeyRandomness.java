package io.escrowmq.commandline.messages;

import java.util.UUID;

/** Generates the idempotency key of a run. */
final class KeyRandomness {

  private KeyRandomness() {}

  static String newKey() {
    return UUID.randomUUID().toString().replace("-", "");
  }
}
