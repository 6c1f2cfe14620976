package io.escrowmq.spi.protocol.jobs;

/**
 * A table of a script whose messages are delivered to a destination.
 *
 * @param databaseTable the option {@code table-name}, or empty
 * @param answers the topic for the responses of an HTTP function, or empty
 */
public record JobDelivery(
    String table, String topic, String destination, String databaseTable, String answers) {
  /** Returns the consumer group in which a job reads the topic. */
  public String group(String job) {
    return job + "-" + table;
  }

  /** Returns the table to write if the destination is a database. */
  public String targetTable() {
    return databaseTable.isEmpty() ? table : databaseTable;
  }
}
