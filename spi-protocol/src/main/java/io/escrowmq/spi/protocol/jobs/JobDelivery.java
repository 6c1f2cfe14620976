package io.escrowmq.spi.protocol.jobs;

import io.escrowmq.spi.storage.Internal;

/**
 * A sink of an SQL job: a table of the job's script whose rows are delivered to a web hook or a
 * database.
 *
 * @param databaseTable the option {@code table-name}, or empty
 * @param answers the topic for the responses of an HTTP function, or empty
 * @param epoch part of each message's deduplication key, so that a new epoch delivers messages
 *     again. A delivery gets a new epoch whenever a change of the job sets its offsets; all brokers
 *     store the same epoch
 * @param declarations the table's current and former declarations, which only the worker
 *     interprets; empty if a release without them has stored the job
 */
@Internal
public record JobDelivery(
    String table,
    String topic,
    String destination,
    String databaseTable,
    String answers,
    long epoch,
    String declarations) {
  /** Creates a delivery without declarations. */
  public JobDelivery(
      String table,
      String topic,
      String destination,
      String databaseTable,
      String answers,
      long epoch) {
    this(table, topic, destination, databaseTable, answers, epoch, "");
  }

  /** Creates a delivery with the epoch 0. */
  public JobDelivery(
      String table, String topic, String destination, String databaseTable, String answers) {
    this(table, topic, destination, databaseTable, answers, 0);
  }

  /** Returns a copy with another epoch. */
  public JobDelivery withEpoch(long changed) {
    return new JobDelivery(
        table, topic, destination, databaseTable, answers, changed, declarations);
  }

  /** Returns a copy with other declarations. */
  public JobDelivery withDeclarations(String changed) {
    return new JobDelivery(table, topic, destination, databaseTable, answers, epoch, changed);
  }

  /** Returns the consumer group in which a job reads the topic. */
  public String group(String job) {
    return job + "-" + table;
  }

  /** Returns the table to write if the destination is a database. */
  public String targetTable() {
    return databaseTable.isEmpty() ? table : databaseTable;
  }
}
