package io.escrowmq.broker.settings;

import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageHealth;
import java.util.OptionalLong;

/**
 * The retention settings.
 *
 * @param store the policy with which the store was opened
 * @param unreadWhenFull whether unread messages are deleted, in place of refusing sends, on a
 *     nearly full disk and at a backlog quota
 * @param maxBacklogBytes the budget for the unfinished messages of all topics; empty for half of
 *     the space that the store has or could take
 */
public record RetentionRules(
    RetentionPolicy store, boolean unreadWhenFull, OptionalLong maxBacklogBytes) {

  /** The store's default policy. Unread messages are kept when the disk is full. */
  public static final RetentionRules DEFAULT = new RetentionRules(RetentionPolicy.DEFAULT, false);

  /** Creates rules with the default budget. */
  public RetentionRules(RetentionPolicy store, boolean unreadWhenFull) {
    this(store, unreadWhenFull, OptionalLong.empty());
  }

  /** Whether the store is full, and may therefore delete unread messages. */
  public boolean deletesUnreadNow(Storage storage) {
    return unreadWhenFull && storage.maintenance().health().state() == StorageHealth.State.FULL;
  }
}
