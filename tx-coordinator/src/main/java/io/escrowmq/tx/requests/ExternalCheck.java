package io.escrowmq.tx.requests;

import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * Determines the outcome of a local transaction without a connected producer, by querying a service
 * or a database. Thread-safe.
 */
public interface ExternalCheck extends AutoCloseable {

  /** Returns the kind under which this check's decisions are recorded. */
  DecisionMaker.Kind kind();

  /** Returns the name for the audit record, for example the address that is queried. */
  String name();

  /** Returns the maximum number of concurrent check-backs. Further ones wait. */
  int maxConcurrent();

  /**
   * Sends a check-back. Never blocks, and completes within 10 s. An exceptional completion means
   * that the target was unreachable, and does not count as an attempt.
   */
  CompletionStage<Answer> checkBack(CheckChannel.CheckRequest checkRequest);

  @Override
  void close();

  /** The response to a check-back. */
  sealed interface Answer {

    /** The local transaction has ended with this decision. */
    record Decided(Decision decision) implements Answer {}

    /** The outcome is not known yet. The next check-back is sent after the configured interval. */
    record Unknown() implements Answer {}

    /** The outcome is not known yet, and the next check-back should wait for the given time. */
    record Later(Duration after) implements Answer {}
  }
}
