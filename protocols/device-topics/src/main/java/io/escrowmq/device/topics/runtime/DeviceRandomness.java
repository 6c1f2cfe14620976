package io.escrowmq.device.topics.runtime;

import java.security.SecureRandom;

/** A source of cryptographically secure random numbers. Thread-safe. */
public final class DeviceRandomness {

  private final SecureRandom random = new SecureRandom();

  /** Uses the platform's default secure generator. */
  public DeviceRandomness() {}

  /** Returns a random long. */
  public long number() {
    return random.nextLong();
  }

  /** Returns the given number of random bytes. */
  public byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }
}
