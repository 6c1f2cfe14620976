package io.escrowmq.storage.ignite;

import java.util.UUID;

/** The source of session ids, which must not repeat even if the store goes back in time. */
final class SessionRandomness {

  private SessionRandomness() {}

  static String newSessionId() {
    return UUID.randomUUID().toString();
  }
}
