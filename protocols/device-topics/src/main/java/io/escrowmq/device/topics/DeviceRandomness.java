package io.escrowmq.device.topics;

import java.security.SecureRandom;

/** Numbers that nobody can guess. Thread-safe. */
public final class DeviceRandomness {

  private final SecureRandom random = new SecureRandom();

  /** Those of the machine. */
  public DeviceRandomness() {}

  /** Any. */
  public long number() {
    return random.nextLong();
  }

  /** So many bytes. */
  public byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }
}
