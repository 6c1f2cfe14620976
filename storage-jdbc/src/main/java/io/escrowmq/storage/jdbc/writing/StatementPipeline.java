package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.storage.jdbc.database.SqlDialect;
import io.escrowmq.storage.jdbc.database.StoreTakenOverException;
import io.escrowmq.storage.jdbc.rows.BoundStatement;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import io.escrowmq.storage.jdbc.rows.PacketSplitter;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jdbi.v3.core.Handle;
import org.jspecify.annotations.Nullable;

/**
 * Collects the statements of a transaction, and sends them in order with as few round trips as the
 * dialect allows. Any method may send earlier statements, and throws {@link
 * StoreTakenOverException} if a statement has not changed the expected number of rows. The caller
 * must then roll back. Not thread-safe.
 */
final class StatementPipeline {

  /** The expected row count of a statement whose count is not checked. */
  static final int ANY_COUNT = -1;

  private final Handle handle;
  private final SqlDialect dialect;
  private final List<BoundStatement> pending = new ArrayList<>();
  private final List<Integer> expectedCounts = new ArrayList<>();
  private long pendingBytes;

  StatementPipeline(Handle handle, SqlDialect dialect) {
    this.handle = handle;
    this.dialect = dialect;
  }

  void add(BoundStatement statement, int expectedCount) throws SQLException {
    pending.add(statement);
    expectedCounts.add(expectedCount);
    if (dialect.sharedRequestBytes() == 0) {
      flush();
    }
  }

  /** Adds a statement that must change exactly as many rows as it is given. */
  void add(BulkStatement statement, List<@Nullable Object[]> rows) throws SQLException {
    add(statement, rows, rows.size());
  }

  void add(BulkStatement statement, List<@Nullable Object[]> rows, int expectedCount)
      throws SQLException {
    if (rows.isEmpty()) {
      return;
    }
    long bytes = PacketSplitter.bytes(rows);
    Optional<BoundStatement> bound =
        bytes > dialect.sharedRequestBytes() ? Optional.empty() : dialect.bind(statement, rows);
    if (bound.isEmpty() || pendingBytes + bytes > dialect.sharedRequestBytes()) {
      flush();
    }
    if (bound.isEmpty()) {
      check(expectedCount, dialect.execute(handle, statement, rows));
    } else {
      pendingBytes += bytes;
      add(bound.get(), expectedCount);
    }
  }

  /** Sends the remaining statements. */
  void flush() throws SQLException {
    if (pending.isEmpty()) {
      return;
    }
    int[] changed = dialect.executeTogether(handle, pending);
    for (int i = 0; i < changed.length; i++) {
      check(expectedCounts.get(i), changed[i]);
    }
    pending.clear();
    expectedCounts.clear();
    pendingBytes = 0;
  }

  private static void check(int expected, int changed) throws StoreTakenOverException {
    if (expected != ANY_COUNT && changed != expected) {
      throw new StoreTakenOverException(
          "a write expected to change " + expected + " rows and changed " + changed);
    }
  }
}
