package io.escrowmq.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * The column families that every store has, in addition to its buckets. The names are persisted and
 * must never change.
 */
enum StoreFamily {
  /**
   * The store's counters, the statistics of each bucket, and the number of holds by kind and topic.
   */
  STORE("default", false),
  /** Each queue's id, offset range and current bucket, by queue name. */
  QUEUES("queues", true),
  /** The bucket of each offset range of a queue. */
  SPANS("spans", false),
  /**
   * The queue and the first offset of each range of message positions; see {@link
   * MessagePositions}.
   */
  RUNS("runs", true),
  /** Live holds by id, without their bodies. */
  HOLDS("holds", true),
  /** Live holds by kind and id; no values. */
  KINDS("hold-kinds", false),
  /** Live holds by kind and wake-up time; no values. */
  DUE("due", false),
  /** Messages of live holds by id. */
  BODIES("bodies", true),
  /** Decisions by hold id. */
  DECIDED("decided", true),
  /** Decided ids by time; no values. */
  DECIDED_AT("decided-at", false),
  /** Table rows. */
  ROWS("rows", true);

  private final String storedName;
  private final boolean pointReads;

  StoreFamily(String storedName, boolean pointReads) {
    this.storedName = storedName;
    this.pointReads = pointReads;
  }

  byte[] storedName() {
    return storedName.getBytes(UTF_8);
  }

  /** Returns whether most reads are point lookups. */
  boolean pointReads() {
    return pointReads;
  }
}
