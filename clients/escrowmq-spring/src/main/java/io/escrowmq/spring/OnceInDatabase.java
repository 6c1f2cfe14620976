package io.escrowmq.spring;

import io.escrowmq.spring.internal.checkpoints.CheckpointSupervisor;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import io.escrowmq.spring.internal.transactions.TransactionManagerSelector;
import io.escrowmq.tables.ApplicationTable;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;

/**
 * Makes a listener's effects in the database happen exactly once, by committing them in one
 * transaction with a row of the inbox. Listeners and saga steps also store checkpoints, and read
 * messages again if the database loses their effects. Thread-safe.
 */
public final class OnceInDatabase {

  private static final Logger log = LoggerFactory.getLogger(OnceInDatabase.class);

  private final BusinessDatabase database;
  private final boolean checkpoints;
  private final MethodTransaction transaction;

  /**
   * Creates the instance that all listeners of an application share.
   *
   * @param manager the transaction manager of that database
   */
  public OnceInDatabase(BusinessDatabase database, PlatformTransactionManager manager) {
    this(database, manager, true);
  }

  private OnceInDatabase(
      BusinessDatabase database, PlatformTransactionManager manager, boolean checkpoints) {
    this.database = database;
    this.checkpoints = checkpoints;
    this.transaction =
        new MethodTransaction(
            database.access(), manager, TransactionDefinition.withDefaults(), false);
  }

  /**
   * Creates the instance with the application's transaction manager for that database, or with a
   * new manager if there is none.
   *
   * @param managers all transaction managers by bean name
   * @param preferred the only or the primary manager, if there is one
   * @throws SetupException if several managers match
   */
  public static OnceInDatabase among(
      BusinessDatabase database,
      Map<String, PlatformTransactionManager> managers,
      @Nullable PlatformTransactionManager preferred) {
    if (preferred != null && TransactionManagerSelector.mayCommit(preferred, database.access())) {
      return new OnceInDatabase(database, preferred);
    }
    DataSource target = DatabaseAccess.target(database.access().source());
    List<String> names = new TransactionManagerSelector(target, managers).bestMatches();
    if (names.size() > 1) {
      throw new SetupException(
          "Several transaction managers match the database of the @EscrowListener methods: "
              + String.join(", ", names),
          "Mark one of them as @Primary, or declare a bean of type OnceInDatabase that uses it.");
    }
    PlatformTransactionManager found = names.isEmpty() ? null : managers.get(names.get(0));
    if (found == null) {
      found = new JdbcTransactionManager(target);
      new WatchedTransactions().postProcessBeforeInitialization(found, "");
    }
    return new OnceInDatabase(database, found);
  }

  /**
   * Returns the database of the checkpoints. Not part of the API.
   *
   * @throws SetupException if the table {@code escrow_inbox_checkpoint} is missing, or the tenants
   *     are unknown
   */
  public DatabaseAccess checkpointDatabase() {
    if (!database.listsTenants() && database.tenants().isEmpty()) {
      throw new SetupException(
          "Checkpoints cannot be stored, because the DataSource needs a tenant",
          "List the tenants in an EscrowTenants bean.");
    }
    String table = ApplicationTable.INBOX_CHECKPOINT.tableName();
    try {
      if (!database.access().hasTable(table)) {
        throw new SetupException(
            "Checkpoints cannot be stored, because the table "
                + database.access().qualified(table)
                + " is missing",
            CheckpointSupervisor.CREATE_TABLE);
      }
    } catch (SQLException e) {
      log.warn("Listeners wait until they can read the table {}: {}", table, e.getMessage());
    }
    return database.access();
  }

  /** Returns a copy for Apache RocketMQ's servers, which store no checkpoints. */
  public OnceInDatabase withoutCheckpoints() {
    return new OnceInDatabase(database, transaction.manager(), false);
  }

  /** Returns false if this instance comes from {@link #withoutCheckpoints}. */
  public boolean hasCheckpoints() {
    return checkpoints;
  }

  /** Returns the transaction for work that declares none. Not part of the API. */
  public MethodTransaction transaction() {
    return transaction;
  }

  BusinessDatabase database() {
    return database;
  }
}
