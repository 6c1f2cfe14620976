package io.escrowmq.storage.jdbc.owners;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.jdbc.database.JdbcUrl;
import io.escrowmq.storage.jdbc.database.PrimaryConnector;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.intake.IntakeConverter;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.InboxOwnerRow;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.KeepSentRow;
import io.escrowmq.tables.internal.OwnerRows;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.TableLocator;
import io.escrowmq.tables.internal.TableOwner;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.TreeMap;

/**
 * An application's database, as an operator's command reaches it. Each call opens a connection, and
 * throws {@link StorageException} if the database fails.
 */
public final class ApplicationDatabase {
  private final PrimaryConnector primary;
  private final Properties login = new Properties();
  private final TableSchema schema;

  /** The user and the password may be empty, if the URL has them. */
  public ApplicationDatabase(String url, String user, String password, TableSchema schema) {
    JdbcUrl parsed = JdbcUrl.of(url);
    this.primary = PrimaryConnector.ofApplication(parsed);
    this.schema = schema;
    login.putAll(Map.of("user", user, "password", password));
    login.values().removeIf(""::equals);
    login.putAll(parsed.parameters());
  }

  /** Returns the cluster of each existing table, by the table's kind; empty if it has none. */
  public Map<String, String> owners() {
    return connect(connection -> {
      Map<String, String> owners = new TreeMap<>();
      if (exists(connection, JournalTable.NAME)) {
        owners.put("journal", new JournalTable(schema, connection).owner().cluster());
      }
      if (exists(connection, InboxOwnerRow.TABLE)) {
        owners.put("inbox", InboxOwnerRow.read(schema, connection).owner().cluster());
      }
      if (exists(connection, "escrow_outbox_relay")) {
        owners.put(
            "outbox",
            cluster(
                connection,
                "select sole_broker from %s where name = '%s'"
                    .formatted(schema.qualify("escrow_outbox_relay"), OwnerRows.OWNER)));
      }
      return owners;
    });
  }

  private static String cluster(Connection connection, String query) throws SQLException {
    return TableOwner.parse(Sql.on(connection).text(query).orElse("")).cluster();
  }

  /** Returns the outbox's time for sent batches; 0 if keeping is off, and empty if it has none. */
  public OptionalLong keepSentMs() {
    String query =
        "select sole_broker from %s where name = '%s'"
            .formatted(schema.qualify("escrow_outbox_relay"), KeepSentRow.NAME);
    return connect(connection -> Sql.on(connection).text(query)).stream()
        .mapToLong(KeepSentRow::parse)
        .findFirst();
  }

  /** Whether the table of sent batches exists. */
  public boolean hasSentTable() {
    return connect(it -> exists(it, ApplicationTable.OUTBOX_SENT.tableName()));
  }

  /** Returns the number of kept messages that were sent at or before a time since the epoch. */
  public long keptMessages(long sentUpToMs) {
    return countKept("sent_at_ms <= ?", sentUpToMs);
  }

  /** Returns the number of kept messages that a relay offers to a new cluster. */
  public long offeredMessages() {
    return keepSentMs().equals(OptionalLong.of(0))
        ? 0
        : countKept("broker not like ?", OwnerRows.TEST_BATCHES + "%");
  }

  /** Returns the number of kept messages that were sent to a broker. */
  public long keptMessagesOf(String broker) {
    return countKept("broker = ?", broker);
  }

  private long countKept(String condition, Object value) {
    String query =
        "select sum(message_count) from %s where %s"
            .formatted(schema.qualify(ApplicationTable.OUTBOX_SENT), condition);
    return hasSentTable()
        ? connect(it -> Sql.on(it).query(query, row -> row.getLong(1), value).getFirst())
        : 0;
  }

  /** Converts the schema's intake into an outbox. Returns empty if there is no intake. */
  public Optional<IntakeConverter.RowCounts> convertIntake(IntakeConverter.StoreFence store) {
    String name = schema.name().orElse(null);
    Optional<IntakeConverter.RowCounts> counts =
        transact(it -> new IntakeConverter(it, name).convert(store));
    return transact(it -> {
      new IntakeConverter(it, name).dropRemains();
      return counts;
    });
  }

  /** Runs statements in one transaction, and returns the number of rows that each has changed. */
  public List<Integer> run(List<String> statements) {
    return transact(connection -> {
      List<Integer> rows = new ArrayList<>();
      for (String statement : statements) {
        rows.add(Sql.on(connection).update(statement));
      }
      return rows;
    });
  }

  private <T> T transact(Sql.Mapper<Connection, T> work) {
    return connect(connection -> {
      connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      connection.setAutoCommit(false);
      primary.prepareTransaction(connection);
      T result = work.apply(connection);
      connection.commit();
      return result;
    });
  }

  private boolean exists(Connection connection, String table) throws SQLException {
    return new TableLocator(schema, table).exists(connection);
  }

  private <T> T connect(Sql.Mapper<Connection, T> work) {
    try (Connection connection = primary.open(login, opened -> opened)) {
      return work.apply(connection);
    } catch (SQLException e) {
      throw StorageException.fatal(
          "the application's database cannot be used: " + SqlFailure.firstLine(e),
          "Check the URL and the schema, and connect as the owner of the tables.");
    }
  }
}
