package io.escrowmq.spi.storage;

/**
 * Selects the rows of an intake (outbox) table that one store moves into queues, if several stores
 * share the table.
 *
 * @param schema the table's schema; empty for the schema in the connection's URL
 * @param part the index of this store among the stores that share the table, from 0
 * @param parts the number of stores that share the table; all rows with the same ordering key
 *     belong to one part
 */
public record IntakeScope(String schema, int part, int parts) {

  public IntakeScope {
    if (parts < 1 || part < 0 || part >= parts) {
      throw new IllegalArgumentException("invalid intake scope: part " + part + " of " + parts);
    }
  }

  /** The whole table. */
  public static IntakeScope all(String schema) {
    return new IntakeScope(schema, 0, 1);
  }
}
