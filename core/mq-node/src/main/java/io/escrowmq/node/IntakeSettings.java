package io.escrowmq.node;

import io.escrowmq.broker.intake.IntakeTopicAllowlist;
import java.util.Map;

/**
 * The settings of an intake table, into which applications insert messages within their own
 * transactions.
 *
 * @param options the table's location: {@code schema}, plus {@code url}, {@code username} and
 *     {@code password} unless the table is in the store's own database
 * @param part the zero-based index of the partition of the table's rows that this node moves into
 *     queues
 * @param parts the number of nodes among which the rows are partitioned
 */
public record IntakeSettings(
    Map<String, String> options, IntakeTopicAllowlist topics, int part, int parts) {

  /** The option that selects a database other than the store's. */
  public static final String URL = "url";

  /** The option with the path of the file that {@code password} was read from. */
  public static final String PASSWORD_FILE = "password-file";

  public IntakeSettings {
    options = Map.copyOf(options);
  }

  /** Returns the settings for a node that moves all rows of the table into queues. */
  public static IntakeSettings of(Map<String, String> options, IntakeTopicAllowlist topics) {
    return new IntakeSettings(options, topics, 0, 1);
  }

  /** Returns a copy for one of several nodes that share the table. */
  public IntakeSettings ofPart(int number, int count) {
    return new IntakeSettings(options, topics, number, count);
  }

  /** True if the table is in the store's own database. */
  public boolean isInStoreDatabase() {
    return !options.containsKey(URL);
  }

  String schema() {
    return options.getOrDefault("schema", "");
  }
}
