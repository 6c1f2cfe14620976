package io.escrowmq.crash.bank;

import java.sql.SQLException;

/**
 * Deliberate defects of the services, each of which the campaign must detect. They rewrite the SQL
 * of the sample's services on its way to the database, so that the services need no test switches.
 */
enum ServiceDefect {
  /** No defect. */
  NONE {
    @Override
    String rewrite(String sql) {
      return sql;
    }
  },

  /**
   * A check-back answers "rollback" if it finds no journal row, without inserting a row that blocks
   * a late commit. The row gets another key, because an insert of no row means a read-only
   * database.
   */
  NO_TOMBSTONE {
    @Override
    String rewrite(String sql) {
      return sql.startsWith(NOTE)
          ? sql.replace(
              "values (?, ?)",
              """
              select case when b <> 'R' or exists (select 1 from escrow_tx where tx_id = a)
                then a else md5(random()::text) end, b
              from (select ?::varchar as a, ?::char(1) as b) as given\
              """)
          : sql;
    }
  },

  /** A check-back reports every transaction as committed. */
  CREDULOUS_CHECK {
    @Override
    String rewrite(String sql) {
      return sql.startsWith("select state from escrow_tx")
          ? "select 'C' where ?::varchar is not null"
          : sql;
    }

    // Simulates a duplicate key, so that the check-back reads the state of the supposed row.
    @Override
    void executed(String sql) throws SQLException {
      if (sql.equals(NOTE)) {
        throw new SQLException("there is a row", "23505");
      }
    }
  },

  /** The local transaction does not record its commit in the journal. */
  NO_JOURNAL {
    @Override
    String rewrite(String sql) {
      return sql.startsWith("insert into escrow_tx")
          ? sql.replace("values (?, 'C')", "values (?, 'N')")
          : sql;
    }
  },

  /** The receiver credits every delivery, including duplicates. */
  NO_INBOX {
    @Override
    String rewrite(String sql) {
      return sql.startsWith("insert into escrow_inbox")
          ? sql.replace(
              "on conflict do nothing",
              "on conflict (consumer_group, message_key) do update"
                  + " set processed_at_ms = excluded.processed_at_ms")
          : sql;
    }
  },

  /** The journal records a debit that is not made. */
  NO_DEBIT {
    @Override
    String rewrite(String sql) {
      return sql.startsWith("UPDATE account SET balance_cents = balance_cents - ?")
          ? sql.replaceFirst("balance_cents - \\?", "balance_cents - ? * 0")
          : sql;
    }
  };

  /** The statement that the database gets instead. */
  abstract String rewrite(String sql);

  /** Called after each statement. If this method throws, the statement fails. */
  void executed(String sql) throws SQLException {}

  /** The statement with which a check-back writes to the journal. */
  private static final String NOTE = "insert into escrow_tx (tx_id, state) values (?, ?)";
}
