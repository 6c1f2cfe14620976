package io.escrowmq.samples.bank.contract;

import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.statement.PreparedBatch;

/** The account table, which each service has in its own database beside its other tables. */
public final class AccountTable {
  private static final String DDL =
      """
      CREATE TABLE IF NOT EXISTS account (
        id            INT    PRIMARY KEY,
        balance_cents BIGINT NOT NULL CHECK (balance_cents >= 0)
      )\
      """;

  private AccountTable() {}

  /**
   * Creates the tables, and accounts 0 (inclusive) to {@code accounts} (exclusive) with the same
   * opening balance.
   *
   * @param others statements that create the service's other tables
   */
  public static void open(Jdbi jdbi, int accounts, long openingBalanceCents, String... others) {
    jdbi.useHandle(handle -> {
      handle.execute(DDL);
      for (String other : others) {
        handle.execute(other);
      }
      PreparedBatch batch =
          handle.prepareBatch("INSERT INTO account (id, balance_cents) VALUES (?, ?)");
      for (int account = 0; account < accounts; account++) {
        batch.add(account, openingBalanceCents);
      }
      batch.execute();
    });
  }
}
