package io.escrowmq.tx;

import java.security.SecureRandom;

/** A source of unpredictable bytes. Thread-safe. */
@FunctionalInterface
public interface RandomBytesSource {

  /** Returns the given number of new random bytes. */
  byte[] bytes(int count);

  /** Returns the platform's cryptographically secure generator. */
  static RandomBytesSource system() {
    SecureRandom random = new SecureRandom();
    return count -> {
      byte[] bytes = new byte[count];
      random.nextBytes(bytes);
      return bytes;
    };
  }
}
