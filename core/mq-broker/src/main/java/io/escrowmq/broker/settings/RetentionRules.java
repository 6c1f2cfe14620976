package io.escrowmq.broker.settings;

import io.escrowmq.spi.storage.RetentionPolicy;

/**
 * When messages are deleted.
 *
 * @param store what the store deletes, read or not: what it was opened with
 * @param unreadWhenFull true if unread messages go as well when the disk is nearly full
 */
public record RetentionRules(RetentionPolicy store, boolean unreadWhenFull) {

  /** By the store's default policy; unread messages stay on a full disk. */
  public static final RetentionRules DEFAULT = new RetentionRules(RetentionPolicy.DEFAULT, false);
}
