package io.escrowmq.database.store;

import io.escrowmq.spi.storage.Bytes;
import java.util.Arrays;
import java.util.Optional;

/** Converts key prefixes to the ranges that an index scans. */
public final class KeyRanges {

  private KeyRanges() {}

  /** Returns the first key after all keys with the prefix; empty if there is none. */
  public static Optional<Bytes> successor(Bytes prefix) {
    byte[] bytes = prefix.toArray();
    for (int i = bytes.length - 1; i >= 0; i--) {
      if (bytes[i] != (byte) 0xFF) {
        bytes[i]++;
        return Optional.of(Bytes.wrap(Arrays.copyOf(bytes, i + 1)));
      }
    }
    return Optional.empty();
  }
}
