package io.escrowmq.spi.storage;

/**
 * A kind of failure. An engine states its durability guarantee as the set of failures that it
 * survives; see {@link Storage#survives}. Ordered from most to least frequent.
 */
public enum Mishap {
  /**
   * The server's process is killed. The machine keeps running, and so does the database if there is
   * one.
   */
  SERVER_KILL,
  /**
   * The machine that stores the data, or the database on that machine, stops abruptly and restarts
   * with only the data that the disks had confirmed. Examples are a power cut and an operating
   * system crash.
   */
  POWER_CUT,
  /** The machine that stores the data is lost permanently, together with its disks. */
  NODE_LOSS
}
