package io.escrowmq.spi.storage;

import java.util.List;

/**
 * Statements that a database's administrator should run. The store works without them, but at a
 * higher cost.
 *
 * @param reason why the engine does not run the statements itself; a clause without a final period
 * @param statements in order, each without a final semicolon
 */
public record SchemaChange(String reason, List<String> statements) {
  /** The statistic with the number of pending statements, for alerts. */
  public static final String STATISTIC = "pending-schema-statements";

  public SchemaChange {
    statements = List.copyOf(statements);
  }

  /** Returns the instruction for operators, which ends with the statements. */
  public String describe() {
    return "The store's indexes are outdated, and "
        + reason
        + ". Sends continue while the owner of the tables runs these statements, one by one: "
        + String.join("; ", statements)
        + ";";
  }
}
