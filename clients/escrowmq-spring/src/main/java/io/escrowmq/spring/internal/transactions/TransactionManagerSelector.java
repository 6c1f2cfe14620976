package io.escrowmq.spring.internal.transactions;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.SetupException;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.ResourceTransactionManager;

/**
 * Selects the transaction manager that commits the database changes of listeners.
 *
 * @param target the database, without transaction-aware proxies
 * @param managers all transaction managers by bean name
 */
public record TransactionManagerSelector(
    DataSource target, Map<String, PlatformTransactionManager> managers) {

  /** Which resource a manager's transactions commit. */
  private enum DatabaseMatch {
    THIS,
    /** Another database, or a resource of Kafka, JMS or the like. */
    OTHER,
    /**
     * The resource is unknown, as with JTA or a chained manager. Each delivery then checks that its
     * transaction includes the database.
     */
    PERHAPS
  }

  /**
   * Returns the manager for the database.
   *
   * @param preferred the only or the primary manager, if there is one
   * @throws SetupException if several managers match
   */
  public PlatformTransactionManager select(@Nullable PlatformTransactionManager preferred) {
    if (preferred != null && commits(preferred) != DatabaseMatch.OTHER) {
      return preferred;
    }
    for (DatabaseMatch wanted : List.of(DatabaseMatch.THIS, DatabaseMatch.PERHAPS)) {
      List<Map.Entry<String, PlatformTransactionManager>> fitting =
          managers.entrySet().stream().filter(one -> commits(one.getValue()) == wanted).toList();
      if (fitting.size() == 1) {
        return fitting.get(0).getValue();
      }
      if (!fitting.isEmpty()) {
        throw new SetupException(
            "Several transaction managers match the database of the @EscrowListener methods: "
                + String.join(", ", fitting.stream().map(Map.Entry::getKey).sorted().toList()),
            "Mark one of them as @Primary, or declare a bean of type OnceInDatabase that"
                + " uses it.");
      }
    }
    return new JdbcTransactionManager(target);
  }

  /** Returns false if the manager is known to commit a resource other than the given database. */
  public static boolean mayCommit(PlatformTransactionManager manager, BusinessDatabase database) {
    DataSource target = DatabaseAccess.target(database.access().source());
    return new TransactionManagerSelector(target, Map.of()).commits(manager) != DatabaseMatch.OTHER;
  }

  private DatabaseMatch commits(PlatformTransactionManager manager) {
    // Read the property dataSource by reflection: the JDBC, JPA and Hibernate managers all have it,
    // but share no type that declares it.
    BeanWrapperImpl properties = new BeanWrapperImpl(manager);
    if (properties.isReadableProperty("dataSource")
        && properties.getPropertyValue("dataSource") instanceof DataSource managed) {
      return DatabaseAccess.target(managed).equals(target)
          ? DatabaseMatch.THIS
          : DatabaseMatch.OTHER;
    }
    return manager instanceof ResourceTransactionManager
        ? DatabaseMatch.OTHER
        : DatabaseMatch.PERHAPS;
  }
}
