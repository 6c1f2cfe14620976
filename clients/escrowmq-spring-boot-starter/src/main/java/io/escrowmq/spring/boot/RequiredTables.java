package io.escrowmq.spring.boot;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.boot.EscrowClientProperties.TableCreation;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * The tables that the settings need: creates them if the settings ask for it, and stops the start
 * if one is missing. An unavailable database does not fail the check.
 */
final class RequiredTables implements SmartInitializingSingleton {
  private static final Logger log = LoggerFactory.getLogger(RequiredTables.class);

  private final ObjectProvider<BusinessDatabase> databases;
  private final EscrowClientProperties client;
  private final EscrowRecoveryProperties recovery;

  RequiredTables(
      ObjectProvider<BusinessDatabase> databases,
      EscrowClientProperties client,
      EscrowRecoveryProperties recovery) {
    this.databases = databases;
    this.client = client;
    this.recovery = recovery;
  }

  /** Returns the tables without that of saga steps, which only some applications need. */
  private List<ApplicationTable> tables() {
    List<ApplicationTable> tables = new ArrayList<>(List.of(ApplicationTable.INBOX));
    if (recovery.checkpoints()) {
      tables.add(ApplicationTable.INBOX_CHECKPOINT);
    }
    if (client.transactions() == TransactionMode.HALF) {
      tables.add(ApplicationTable.JOURNAL);
    }
    if (client.transactions() == TransactionMode.OUTBOX) {
      tables.add(ApplicationTable.OUTBOX);
      tables.add(ApplicationTable.OUTBOX_SENT);
    }
    return tables;
  }

  private boolean mayCreate(ApplicationDatabase database) throws SQLException {
    return client.createTables() == TableCreation.ALWAYS
        || (client.createTables() == TableCreation.EMBEDDED && database.isEmbedded());
  }

  void createIfAllowed(ApplicationDatabase database) {
    try {
      if (mayCreate(database)) {

        for (ApplicationTable table : tables()) {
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

  @Override
  public void afterSingletonsInstantiated() {
    databases.ifUnique(database -> require(new ApplicationDatabase(database), tables()));
  }

  /** Returns whether the starter creates the table of saga steps, and otherwise requires it. */
  boolean createsStepTable(ApplicationDatabase database) throws SQLException {
    boolean creates = mayCreate(database);
    if (!creates) {
      require(database, List.of(ApplicationTable.STEP));
    }
    return creates;
  }

  private static void require(ApplicationDatabase database, List<ApplicationTable> tables) {
    try {
      List<String> missing = new ArrayList<>();
      for (String name : tables.stream().flatMap(RequiredTables::namesOf).toList()) {
        if (!database.access().hasTable(name)) {
          missing.add(database.access().qualified(name));
        }
      }
      if (!missing.isEmpty()) {
        throw new SetupException(
            "The application's database lacks the tables " + String.join(", ", missing),
            "Create them with the script of './mq ddl --vendor "
                + database.access().inspect(DatabaseVendor::of).id()
                + database.schema().map(it -> " --schema " + it).orElse("")
                + "'; add --format flyway or --format liquibase for a migration (docs/reference/spring-tables.md)."
                + " In development, set escrowmq.client.create-tables=always.");
      }
    } catch (SQLException e) {
      log.warn("The messaging tables cannot be checked at the start: {}", e.getMessage());
    }
  }

  private static Stream<String> namesOf(ApplicationTable table) {
    return table == ApplicationTable.OUTBOX
        ? Stream.of(table.tableName(), table.tableName() + "_relay")
        : Stream.of(table.tableName());
  }
}
