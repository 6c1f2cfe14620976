package io.escrowmq.spring.boot;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.SetupException;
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
 * Stops the start if a table is missing that the settings need. An unavailable database does not
 * stop the start.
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

  @Override
  public void afterSingletonsInstantiated() {

    List<ApplicationTable> tables = TableCreator.tablesOf(client.transactions(), recovery);
    databases.ifUnique(database -> require(new ApplicationDatabase(database), tables));
  }

  /** Returns whether the starter creates the table of saga steps, and otherwise requires it. */
  boolean createsStepTable(ApplicationDatabase database) throws SQLException {
    boolean creates = TableCreator.isWanted(database, client.createTables());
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
