package io.escrowmq.spring.boot;

import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.boot.EscrowClientProperties.TableCreation;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.tables.ApplicationTable;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Creates the messaging tables in the application's database, if the settings ask for it. */
final class TableCreator {

  private TableCreator() {}

  static boolean isWanted(ApplicationDatabase database, TableCreation when) throws SQLException {
    return when == TableCreation.ALWAYS
        || (when == TableCreation.EMBEDDED && database.isEmbedded());
  }

  /** Returns the tables that the settings need, without the table of saga steps. */
  static List<ApplicationTable> tablesOf(TransactionMode mode, EscrowRecoveryProperties recovery) {
    List<ApplicationTable> tables = new ArrayList<>(List.of(ApplicationTable.INBOX));
    if (recovery.checkpoints()) {
      tables.add(ApplicationTable.INBOX_CHECKPOINT);
    }
    if (mode == TransactionMode.HALF) {
      tables.add(ApplicationTable.JOURNAL);
    }
    if (mode == TransactionMode.OUTBOX) {
      tables.add(ApplicationTable.OUTBOX);
      tables.add(ApplicationTable.OUTBOX_SENT);
    }
    return tables;
  }

  static void create(
      ApplicationDatabase database,
      TableCreation when,
      TransactionMode mode,
      EscrowRecoveryProperties recovery) {
    try {
      if (isWanted(database, when)) {

        for (ApplicationTable table : tablesOf(mode, recovery)) {
          database.create(table);
        }
      }
    } catch (SQLException e) {
      throw new IllegalStateException(
          "The messaging tables cannot be created ("
              + e.getMessage()
              + "): have an administrator create them, and set"
              + " escrowmq.client.create-tables=never",
          e);
    }
  }
}
