package io.escrowmq.storage.commitlog.log;

import java.util.UUID;

/**
 * Generates the random store id, which distinguishes the files of one store from those of another.
 */
final class StoreRandomness {

  private StoreRandomness() {}

  static long freshStoreId() {
    return UUID.randomUUID().getMostSignificantBits();
  }
}
