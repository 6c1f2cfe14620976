package io.escrowmq.storage.commitlog.views;

import org.jspecify.annotations.Nullable;

/**
 * Iterates over the index entries with one hash, in the order {@link KeyIndex#NEWEST_FIRST}. Each
 * entry has the form of {@link KeyIndex#key}. One instance per search; not thread-safe.
 */
interface KeyCursor {

  /** Returns the next key, or null if there is none. */
  byte @Nullable [] peek();

  /** Advances past the key that {@link #peek} returned. */
  void skip();
}
