package io.escrowmq.spring;

import io.escrowmq.spring.internal.listening.InboxTransactions;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.spring.internal.transactions.TransactionManagerSelector;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Makes a listener's effects in the database happen exactly once, by committing them in one
 * transaction with a row of the inbox. Thread-safe.
 */
public final class OnceInDatabase {

  private final InboxTransactions transactions;

  /**
   * Creates the instance that all listeners of an application share.
   *
   * @param manager the transaction manager of that database
   */
  public OnceInDatabase(BusinessDatabase database, PlatformTransactionManager manager) {
    this.transactions = new InboxTransactions(database, manager);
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
    DataSource target = DatabaseAccess.target(database.access().source());
    return new OnceInDatabase(
        database, new TransactionManagerSelector(target, managers).select(preferred));
  }

  /** Returns the implementation. Not part of the API. */
  public InboxTransactions transactions() {
    return transactions;
  }
}
