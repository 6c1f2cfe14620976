package io.escrowmq.spring.boot;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.boot.EscrowClientProperties.TableCreation;
import io.escrowmq.tables.ApplicationTable;
import java.sql.SQLException;

/** Creates the messaging tables in the application's database, if the settings ask for it. */
final class TableCreator {

  private TableCreator() {}

  static boolean isWanted(BusinessDatabase database, TableCreation when) throws SQLException {
    return when == TableCreation.ALWAYS
        || (when == TableCreation.EMBEDDED && database.isEmbedded());
  }

  static void create(
      BusinessDatabase database,
      TableCreation when,
      TransactionMode mode,
      EscrowRecoveryProperties recovery) {
    try {
      if (isWanted(database, when)) {
        database.createTables();
        if (recovery.checkpoints()) {
          database.create(ApplicationTable.INBOX_CHECKPOINT);
        }
        if (mode == TransactionMode.OUTBOX) {
          database.create(ApplicationTable.OUTBOX);
          if (recovery.keepSent() != null) {
            database.create(ApplicationTable.OUTBOX_SENT);
          }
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
