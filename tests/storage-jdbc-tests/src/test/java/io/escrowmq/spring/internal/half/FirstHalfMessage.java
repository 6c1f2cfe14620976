package io.escrowmq.spring.internal.half;

import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.JournalKeys;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.TableOwner;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;

/** The statements of a process's first half message, for tests in other packages. */
public final class FirstHalfMessage {
  private FirstHalfMessage() {}

  /** Identifies the journal, checks its owner, and writes a row in the sender's transaction. */
  public static void write(DataSource pool, Connection sender) throws SQLException {
    JournalDirectory journals = new JournalDirectory(new ApplicationDatabase(pool).access());
    JournalRegistrar registrar =
        new JournalRegistrar(
            journals,
            new JournalKeys("bank", "production:9876", true),
            TableOwner.reachedAt(List.of("production:9876")),
            () -> CompletableFuture.completedFuture("0123456789abcdef"));
    JournalTable table = new JournalTable(TableSchema.DEFAULT, sender);
    JournalDirectory.Identity journal = journals.identify(table);
    table.insert(registrar.newKey(journal, table, 1), journal.location(), null);
  }
}
