package io.escrowmq.spring.internal.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.database.InboxDatabase;
import java.util.Map;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.ResourceTransactionManager;

/**
 * Tests that listeners get the transaction manager of their database, or that the application fails
 * to start.
 */
class TransactionManagerSelectorTest {

  private final DataSource bank = new JdbcDataSource();
  private final PlatformTransactionManager ofBank = new DataSourceTransactionManager(bank);
  private final PlatformTransactionManager ofArchive =
      new DataSourceTransactionManager(new JdbcDataSource());
  private final PlatformTransactionManager ofKafka = new Broker();

  /**
   * The transaction manager of a resource other than a JDBC database, such as Kafka, JMS or
   * MongoDB.
   */
  private static final class Broker extends AbstractPlatformTransactionManager
      implements ResourceTransactionManager {

    private static final long serialVersionUID = 1L;

    @Override
    public Object getResourceFactory() {
      return "a factory of producers";
    }

    @Override
    protected Object doGetTransaction() {
      return this;
    }

    @Override
    protected void doBegin(
        Object transaction, org.springframework.transaction.TransactionDefinition definition) {}

    @Override
    protected void doCommit(DefaultTransactionStatus status) {}

    @Override
    protected void doRollback(DefaultTransactionStatus status) {}
  }

  @Test
  void theOneOfTheDatabaseIsTakenWhicheverIsPrimary() {
    Map<String, PlatformTransactionManager> all =
        Map.of("bank", ofBank, "archive", ofArchive, "kafka", ofKafka);

    assertThat(select(all, null)).isSameAs(ofBank);
    assertThat(select(all, ofArchive)).isSameAs(ofBank);
    assertThat(select(all, ofKafka)).isSameAs(ofBank);
  }

  @Test
  void whereNoneCommitsInTheDatabaseThereIsANewOne() {
    assertThat(select(Map.of("kafka", ofKafka), ofKafka))
        .isInstanceOfSatisfying(
            DataSourceTransactionManager.class,
            made -> assertThat(DatabaseAccess.target(made.getDataSource())).isSameAs(bank));
  }

  @Test
  void twoThatFitAreRefusedByName() {
    Map<String, PlatformTransactionManager> both =
        Map.of("one", ofBank, "other", new DataSourceTransactionManager(bank));

    assertThat(select(both, ofBank)).isSameAs(ofBank);
    assertThatThrownBy(() -> select(both, null))
        .isInstanceOf(SetupException.class)
        .hasMessageContaining("one, other")
        .hasMessageContaining("@Primary");
  }

  private PlatformTransactionManager select(
      Map<String, PlatformTransactionManager> managers, PlatformTransactionManager preferred) {
    return InboxDatabase.of(InboxDatabase.among(new BusinessDatabase(bank), managers, preferred))
        .transaction()
        .manager();
  }
}
