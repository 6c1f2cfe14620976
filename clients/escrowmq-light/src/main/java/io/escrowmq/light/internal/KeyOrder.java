package io.escrowmq.light.internal;

/**
 * Which messages a subscription processes one after another. The names are those of the protocol.
 */
public enum KeyOrder {
  NONE,

  /** The messages of each ordering key. */
  KEY,

  /** Also the messages of each queue that have no ordering key. */
  KEY_OR_QUEUE;

  /** Whether a message with this ordering key, which is empty for none, keeps an order. */
  public boolean appliesTo(String key) {
    return this == KEY_OR_QUEUE || (this == KEY && !key.isEmpty());
  }
}
