package io.escrowmq.broker.offsets;

import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.readers.KeyOrder;
import io.escrowmq.spi.storage.Message;

/**
 * Reduces ordering keys to the numbers under which they are stored. Two keys with one hash only
 * wait for each other.
 */
public final class KeyHashes {

  /** The hash of a message that keeps no order. */
  public static final long NONE = 0;

  static final long OF_QUEUE = 1;
  private static final long FNV_OFFSET_BASIS = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private KeyHashes() {}

  /** Returns a key of its own for a message whose key has continued without it. */
  public static long ofGivenUp(long offset) {
    return OF_QUEUE + 1 + offset;
  }

  /** Whether the key is a result of {@link #ofGivenUp}. The hashes of real keys are negative. */
  public static boolean isGivenUp(long key) {
    return key > OF_QUEUE;
  }

  public static long of(Message message, KeyOrder order) {
    return order == KeyOrder.NONE
        ? NONE
        : of(message.property(PropertyNames.ORDERING_KEY).orElse(""), order);
  }

  /** Applies FNV-1a to the key's UTF-16 units. An empty key is no key. */
  public static long of(String key, KeyOrder order) {
    if (order == KeyOrder.NONE || key.isEmpty()) {
      return order == KeyOrder.KEY_OR_QUEUE ? OF_QUEUE : NONE;
    }
    long hash = FNV_OFFSET_BASIS;
    for (int i = 0; i < key.length(); i++) {
      hash = (hash ^ key.charAt(i)) * FNV_PRIME;
    }
    return hash | Long.MIN_VALUE;
  }
}
