package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.inbox.Inbox;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import io.escrowmq.spring.internal.transactions.WatchedTransactions;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

@Tag("mysql")
class SessionDefaultsIT {

  @Test
  void aListenersTransactionCommitsIfTheServersDefaultIsNoAutoCommit() throws Exception {
    try (DevMySql server = DevMySql.start("--autocommit=0")) {
      server.execute("create database bank");
      DataSource source = new DriverManagerDataSource(server.adminUrl("bank"));
      ApplicationDatabase database = new ApplicationDatabase(source);
      database.createTables();
      JdbcTransactionManager manager = new JdbcTransactionManager(source);
      new WatchedTransactions().postProcessBeforeInitialization(manager, "manager");
      MethodTransaction transaction = new InboxDatabase(database, manager).transaction();
      MethodTransaction.Work<Boolean> work =
          connection -> Inbox.create().once(connection, "ledger", "paid", new byte[0], same -> {});

      assertThat(transaction.run(work)).isTrue();
      assertThat(transaction.run(work)).isFalse();
    }
  }
}
