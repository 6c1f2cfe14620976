package io.escrowmq.storage.commitlog.log;

import java.util.UUID;

/**
 * Generates the random store id, which distinguishes the files of one store from those of another,
 * and the salts of recycled segments.
 */
final class StoreRandomness {

  private StoreRandomness() {}

  static long freshStoreId() {
    return UUID.randomUUID().getMostSignificantBits();
  }

  /** Returns an unpredictable number other than 0. */
  static int freshSalt() {
    int salt = (int) UUID.randomUUID().getLeastSignificantBits();
    return salt == 0 ? 1 : salt;
  }
}
