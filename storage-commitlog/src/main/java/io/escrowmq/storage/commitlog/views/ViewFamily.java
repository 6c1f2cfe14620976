package io.escrowmq.storage.commitlog.views;

import static java.nio.charset.StandardCharsets.UTF_8;

/** The column families. The names are persisted and must never change. */
enum ViewFamily {
  /** Checkpoint position and other single values. */
  META("default", false),
  /** Queue rows by name, and queue names by uid. */
  QUEUES("queues", true),
  /** Blocks of index entries by queue uid and block number. */
  BLOCKS("blocks", true),
  /** Live holds by kind and id. */
  HOLDS("holds", true),
  /** Live holds by kind, wake-up time and id; no values. */
  DUE("due", false),
  /** Decided hold ids. */
  DECIDED("decided", true),
  /** Decided hold ids by time of the decision; no values. */
  DECIDED_AT("decided-at", false),
  /** Table rows by table and key. */
  ROWS("rows", true),
  /** Messages by day, key hash and time; see {@link KeyRowFormat}. */
  KEYS("keys", false),
  /** Released messages whose body lies in an earlier segment, by body position. */
  BODIES("bodies", false);

  private final String label;
  private final boolean pointReads;

  ViewFamily(String label, boolean pointReads) {
    this.label = label;
    this.pointReads = pointReads;
  }

  byte[] storedName() {
    return label.getBytes(UTF_8);
  }

  /**
   * Returns whether rows are inserted at random keys and never updated. Such a family uses
   * universal compaction, which merges files of similar size instead of repeatedly rewriting all
   * data.
   */
  boolean hasRandomKeys() {
    return this == KEYS || this == DECIDED;
  }

  /** Returns whether the family serves point lookups, for which Bloom filters are worthwhile. */
  boolean pointReads() {
    return pointReads;
  }
}
