package io.escrowmq.crash;

import java.util.List;
import java.util.Random;

/** Clients that keep sending through all server failures, and record the results in a ledger. */
interface Load extends AutoCloseable {

  void start() throws Exception;

  /**
   * Called shortly before the server is killed. An implementation may inject client faults here.
   */
  default void beforeKill(Random random) throws InterruptedException {}

  /** Ends the sending; transaction checks are answered until {@link #close()}. */
  void stopSending() throws InterruptedException;

  /** Updates the ledger with all results that the clients have so far. */
  default void report() {}

  /** How many sends failed. */
  long failures();

  /**
   * Waits for outstanding deliveries, and returns the violations that the clients have observed.
   */
  default List<String> violations(VisibleLog live) {
    return List.of();
  }

  @Override
  void close();
}
