package io.escrowmq.spring.internal.database;

import io.escrowmq.inbox.checkpoint.CheckpointDatabase;
import io.escrowmq.inbox.checkpoint.ProcessedRows;
import io.escrowmq.receiver.internal.CheckpointSupervisor;
import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.OnceInDatabase;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import io.escrowmq.spring.internal.transactions.TransactionManagerSelector;
import io.escrowmq.spring.internal.transactions.WatchedTransactions;
import io.escrowmq.tables.ApplicationTable;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;

/**
 * The database of an {@link OnceInDatabase} bean. Thread-safe.
 *
 * @param transaction the transaction for work that declares none
 */
public record InboxDatabase(
    ApplicationDatabase database, MethodTransaction transaction, boolean hasCheckpoints) {

  private static final Logger log = LoggerFactory.getLogger(OnceInDatabase.class);

  public InboxDatabase(ApplicationDatabase database, PlatformTransactionManager manager) {
    this(
        database,
        new MethodTransaction(
            database.access(), manager, TransactionDefinition.withDefaults(), false),
        true);
  }

  /** Returns null if the application has no database. */
  public static @Nullable InboxDatabase find(BeanFactory beans) {
    OnceInDatabase declared = beans.getBeanProvider(OnceInDatabase.class).getIfAvailable();
    return declared == null ? null : of(declared);
  }

  /** Throws if work without a database would repeat its effects in reactive transactions. */
  public static void requireNoReactiveManager(
      ListableBeanFactory beans, Method work, String optOut) {
    if (beans.getBeanNamesForType(ReactiveTransactionManager.class, true, false).length > 0) {
      throw new SetupException(
          "The effects of "
              + work
              + " could happen twice: the application has only reactive transactions (R2DBC), which messages cannot join",
          "Declare a DataSource for the method's writes, or set "
              + optOut
              + " if repeated calls are harmless.");
    }
  }

  public static InboxDatabase of(OnceInDatabase declared) {
    InboxDatabase inbox =
        new InboxDatabase(new ApplicationDatabase(declared.database()), declared.manager());
    return new InboxDatabase(inbox.database, inbox.transaction, declared.checkpoints());
  }

  /**
   * Declares the database with the application's transaction manager for that database, or with a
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
    DatabaseAccess access = new ApplicationDatabase(database).access();
    if (preferred != null && TransactionManagerSelector.mayCommit(preferred, access)) {
      return new OnceInDatabase(database, preferred);
    }
    DataSource target = DatabaseAccess.target(access.source());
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

  /** Returns the tables of the checkpoints; throws as {@link #checkpointDatabase} does. */
  public CheckpointDatabase checkpointTables(ProcessedRows processed) {
    DatabaseAccess access = checkpointDatabase();
    return new CheckpointDatabase(
        access.schema(),
        processed,
        () ->
            access.tenants().entrySet().stream()
                .collect(
                    Collectors.toMap(
                        Map.Entry::getKey, it -> DatabaseAccess.target(it.getValue().source()))));
  }

  /**
   * Returns the database of the checkpoints.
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
}
