package io.escrowmq.setups;

import io.escrowmq.setups.Setup.Access;
import io.escrowmq.setups.Setup.Databases;
import io.escrowmq.setups.Setup.Manager;
import io.escrowmq.setups.Setup.Managers;
import io.escrowmq.setups.SharedDatabases.Item;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import io.r2dbc.spi.ConnectionFactory;
import jakarta.persistence.EntityManager;
import java.util.Locale;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** An application that is configured according to one {@link Setup}. */
record Application(Setup setup, SharedDatabases databases) {

  /** Something that writes a row of the table {@code item}. */
  @FunctionalInterface
  interface Items {
    void add(String id, String text);
  }

  /** Returns a context runner with the application's beans. */
  ApplicationContextRunner beans(String server) {
    boolean two = setup.databases() != Databases.ONE;
    ApplicationContextRunner beans =
        new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
            .withPropertyValues(
                "escrowmq.client.servers=" + server,
                "escrowmq.client.transactions=" + setup.mode().name().toLowerCase(Locale.ROOT),
                "escrowmq.client.create-tables=always",
                "spring.application.name=setups")
            .withBean(
                "firstDatabase",
                DataSource.class,
                () -> databases.first(setup),
                bean -> {
                  bean.setPrimary(setup.databases() == Databases.TWO_FIRST_PRIMARY);
                  bean.setDestroyMethodName(
                      ""); // Do not close the shared object, because other setups use it.
                });
    if (two) {
      beans =
          beans.withBean(
              "secondDatabase",
              DataSource.class,
              () -> databases.second(setup),
              bean -> bean.setDestroyMethodName(""));
    }
    beans =
        switch (setup.access()) {
          case JDBC ->
              beans.withBean(
                  Manager.FIRST.name(),
                  PlatformTransactionManager.class,
                  () -> new JdbcTransactionManager(databases.first(setup)));
          case JPA ->
              beans.withBean(
                  Manager.FIRST.name(),
                  PlatformTransactionManager.class,
                  () -> new JpaTransactionManager(databases.entities(setup)));
          case R2DBC ->
              beans
                  .withBean(ConnectionFactory.class, SharedDatabases::reactive)
                  .withBean(
                      Manager.FIRST.name(),
                      ReactiveTransactionManager.class,
                      () -> new R2dbcTransactionManager(SharedDatabases.reactive()));
        };
    return setup.managers() == Managers.ONE
        ? beans
        : beans.withBean(
            Manager.LAST.name(),
            PlatformTransactionManager.class,
            () -> new JdbcTransactionManager(last()),
            bean -> bean.setPrimary(setup.managers() == Managers.TWO_LAST_PRIMARY));
  }

  private DataSource last() {
    return setup.databases() == Databases.ONE ? databases.first(setup) : databases.second(setup);
  }

  /** Runs an action in a transaction of the manager, and then commits or rolls back. */
  void inTransaction(ApplicationContext beans, Manager manager, boolean commit, Runnable work) {
    if (beans.getBean(manager.name()) instanceof ReactiveTransactionManager reactive) {
      TransactionalOperator.create(reactive).transactional(Mono.fromRunnable(work)).block();
    } else {
      new TransactionTemplate(beans.getBean(manager.name(), PlatformTransactionManager.class))
          .executeWithoutResult(status -> {
            work.run();
            if (!commit) {
              status.setRollbackOnly();
            }
          });
    }
  }

  /** Returns the writer that takes part in the manager's transactions. */
  Items items(Manager manager) {
    return manager == Manager.FIRST
        ? items(setup.access())
        : (id, text) -> add(new JdbcTemplate(last()), id, text);
  }

  /** Returns a writer for the first database. */
  Items items(Access access) {
    if (access == Access.JPA) {
      EntityManager entities =
          SharedEntityManagerCreator.createSharedEntityManager(databases.entities(setup));
      return (id, text) -> entities.persist(new Item(id, text));
    }
    return (id, text) -> add(new JdbcTemplate(databases.first(setup)), id, text);
  }

  private static void add(JdbcTemplate sql, String id, String text) {
    sql.update("insert into item (id, text) values (?, ?)", id, text);
  }

  /** Returns the number of committed rows with the text, in all databases. */
  int committed(String text) {
    return count(databases.first(setup), text) + count(databases.second(setup), text);
  }

  private static int count(DataSource source, String text) {
    Integer count =
        new JdbcTemplate(source)
            .queryForObject("select count(*) from item where text = ?", Integer.class, text);
    return count == null ? 0 : count;
  }
}
