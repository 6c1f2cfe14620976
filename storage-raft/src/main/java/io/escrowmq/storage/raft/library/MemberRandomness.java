package io.escrowmq.storage.raft.library;

import java.security.SecureRandom;

/** The source of randomness for secrets between members. */
final class MemberRandomness {

  private MemberRandomness() {}

  /** Returns cryptographically secure random bytes. */
  static byte[] bytes(int length) {
    byte[] bytes = new byte[length];
    new SecureRandom().nextBytes(bytes);
    return bytes;
  }
}
