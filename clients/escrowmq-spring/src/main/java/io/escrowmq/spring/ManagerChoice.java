package io.escrowmq.spring;

import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.ResourceTransactionManager;

/**
 * Which of an application's transaction managers commits what listeners write.
 *
 * @param target the database, without proxies that know of transactions
 * @param managers all of them by the names of their beans
 */
record ManagerChoice(DataSource target, Map<String, PlatformTransactionManager> managers) {

  /** Whose transactions are of the database. */
  private enum Commits {
    THIS,
    /** Another database, or what Kafka, JMS and the like have. */
    OTHER,
    /** JTA, or one that joins several: every delivery looks. */
    PERHAPS
  }

  /**
   * The one that is right.
   *
   * @param preferred the only one or the primary one, if there is such a one
   * @throws SetupException if several are
   */
  PlatformTransactionManager among(@Nullable PlatformTransactionManager preferred) {
    if (preferred != null && commits(preferred) != Commits.OTHER) {
      return preferred;
    }
    for (Commits wanted : List.of(Commits.THIS, Commits.PERHAPS)) {
      List<Map.Entry<String, PlatformTransactionManager>> fitting =
          managers.entrySet().stream().filter(one -> commits(one.getValue()) == wanted).toList();
      if (fitting.size() == 1) {
        return fitting.get(0).getValue();
      }
      if (!fitting.isEmpty()) {
        throw new SetupException(
            "Several transaction managers fit the database in which @EscrowListener methods have"
                + " effects: "
                + String.join(", ", fitting.stream().map(Map.Entry::getKey).sorted().toList()),
            "Mark one of them as @Primary, or declare a bean OnceInDatabase with it.");
      }
    }
    return new JdbcTransactionManager(target);
  }

  private Commits commits(PlatformTransactionManager manager) {
    // JDBC's, JPA's and Hibernate's managers have this property, and no common type that tells it.
    BeanWrapperImpl properties = new BeanWrapperImpl(manager);
    if (properties.isReadableProperty("dataSource")
        && properties.getPropertyValue("dataSource") instanceof DataSource its) {
      return BusinessDatabase.target(its).equals(target) ? Commits.THIS : Commits.OTHER;
    }
    return manager instanceof ResourceTransactionManager ? Commits.OTHER : Commits.PERHAPS;
  }
}
