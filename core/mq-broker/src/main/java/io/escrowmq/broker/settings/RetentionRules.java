package io.escrowmq.broker.settings;

import io.escrowmq.spi.storage.RetentionPolicy;

/**
 * The retention settings.
 *
 * @param store the policy with which the store was opened, which applies to read and unread
 *     messages alike
 * @param unreadWhenFull whether unread messages are also deleted when the disk is nearly full
 */
public record RetentionRules(RetentionPolicy store, boolean unreadWhenFull) {

  /** The store's default policy. Unread messages are kept when the disk is full. */
  public static final RetentionRules DEFAULT = new RetentionRules(RetentionPolicy.DEFAULT, false);
}
