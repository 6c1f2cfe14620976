package io.escrowmq.node;

import io.escrowmq.broker.intake.IntakeTopics;
import java.util.Map;

/**
 * A table in which applications leave messages within their own transactions.
 *
 * @param options where it is: {@code url}, {@code username}, {@code password} of a database of its
 *     own, none of them for the store's own database; {@code schema}
 * @param part of {@code parts} of the table that this node moves, from 0
 */
public record IntakeSettings(
    Map<String, String> options, IntakeTopics topics, int part, int parts) {

  /** The option that names another database than the store's. */
  public static final String URL = "url";

  public IntakeSettings {
    options = Map.copyOf(options);
  }

  /** All of a table. */
  public static IntakeSettings of(Map<String, String> options, IntakeTopics topics) {
    return new IntakeSettings(options, topics, 0, 1);
  }

  /** The same for one of several nodes that divide the table. */
  public IntakeSettings ofPart(int number, int count) {
    return new IntakeSettings(options, topics, number, count);
  }

  /** True if the table is in the store's own database. */
  public boolean besideTheStore() {
    return !options.containsKey(URL);
  }

  String schema() {
    return options.getOrDefault("schema", "");
  }
}
