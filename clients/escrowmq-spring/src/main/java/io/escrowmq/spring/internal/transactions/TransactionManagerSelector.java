package io.escrowmq.spring.internal.transactions;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.beans.BeanWrapperImpl;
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

  /** Returns the names of the managers that match the database best, in ascending order. */
  public List<String> bestMatches() {
    List<String> certain = matching(DatabaseMatch.THIS);
    return certain.isEmpty() ? matching(DatabaseMatch.PERHAPS) : certain;
  }

  private List<String> matching(DatabaseMatch wanted) {
    return managers.entrySet().stream()
        .filter(it -> commits(it.getValue()) == wanted)
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /** Returns false if the manager is known to commit a resource other than the given database. */
  public static boolean mayCommit(PlatformTransactionManager manager, DatabaseAccess database) {
    DataSource target = DatabaseAccess.target(database.source());
    return new TransactionManagerSelector(target, Map.of()).commits(manager) != DatabaseMatch.OTHER;
  }

  /** Returns the data source of a manager that has a single one. */
  public static Optional<DataSource> dataSourceOf(PlatformTransactionManager manager) {
    // Read the property dataSource by reflection: the JDBC, JPA and Hibernate managers all have it,
    // but share no type that declares it.
    BeanWrapperImpl properties = new BeanWrapperImpl(manager);
    return properties.isReadableProperty("dataSource")
            && properties.getPropertyValue("dataSource") instanceof DataSource managed
        ? Optional.of(managed)
        : Optional.empty();
  }

  private DatabaseMatch commits(PlatformTransactionManager manager) {
    Optional<DataSource> managed = dataSourceOf(manager);
    if (managed.isPresent()) {
      return DatabaseAccess.target(managed.get()).equals(target)
          ? DatabaseMatch.THIS
          : DatabaseMatch.OTHER;
    }
    return manager instanceof ResourceTransactionManager
        ? DatabaseMatch.OTHER
        : DatabaseMatch.PERHAPS;
  }
}
