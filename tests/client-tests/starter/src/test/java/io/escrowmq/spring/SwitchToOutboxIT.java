package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An application with half messages and without checkpoints changes to the default settings. */
@ExtendWith(TestServer.class)
final class SwitchToOutboxIT {
  private final TestServer.Running running;
  private final DataSource source;
  private final JdbcTemplate sql;

  record Ledger(JdbcTemplate sql) {
    @EscrowListener(topic = "${spring.application.name}", group = "switching", ordered = true)
    void book(String entry) {
      sql.update("insert into ledger (entry) values (?)", entry);
    }
  }

  SwitchToOutboxIT(TestServer.Running running) {
    this.running = running;
    this.source = new DriverManagerDataSource(running.postgres().url("switching"));
    this.sql = new JdbcTemplate(source);
  }

  @Test
  void oneErrorNamesTheTablesAndNoMessageIsLost() throws SQLException {
    sql.execute("create table ledger (id serial, entry text)");
    ApplicationDatabase database = new ApplicationDatabase(source);
    database.create(ApplicationTable.JOURNAL);
    database.create(ApplicationTable.INBOX);
    String name = leaveOpenWork(database);

    assertThatThrownBy(() -> start(name))
        .isInstanceOf(SetupException.class)
        .hasMessageContainingAll(
            "escrow_inbox_checkpoint, escrow_outbox, escrow_outbox_relay, escrow_outbox_sent",
            "./mq ddl --vendor postgresql");
    sql.execute(TableSchema.DEFAULT.script(DatabaseVendor.POSTGRESQL, ApplicationTable.values()));

    try (ConfigurableApplicationContext application = start(name)) {
      SendingApplication.until(() -> ledger().contains("committed") && !hasOpenTransaction(name));
      new TransactionTemplate(application.getBean(JdbcTransactionManager.class))
          .executeWithoutResult(_ ->
              application.getBean(EscrowTemplate.class).to(name).orderingKey("ann").send("row"));
      SendingApplication.until(() -> ledger().contains("row"));
    }

    assertThat(ledger()).containsExactly("booked", "waiting", "committed", "row");
    assertThat(sql.queryForList("select message_count from escrow_outbox_sent", Integer.class))
        .containsExactly(1);
  }

  /**
   * Leaves an unread message and two undecided transactions, and returns the application's name.
   */
  private String leaveOpenWork(ApplicationDatabase database) {
    SendingApplication former = new SendingApplication(running, TransactionMode.HALF, database);
    try (former;
        ConfigurableApplicationContext listener =
            start(
                former.name,
                "escrowmq.client.transactions=half",
                "escrowmq.client.recovery.checkpoints=false")) {
      former.commit(() -> former.send("booked"));
      SendingApplication.until(() -> ledger().contains("booked"));
      listener.getBean(EscrowListeners.class).stop();
      former.commit(() -> former.send("waiting"));
    }
    former.crashAfter(true, "committed");
    former.crashAfter(false, "rolled back");
    assertThat(hasOpenTransaction(former.name)).isTrue();
    return former.name;
  }

  private boolean hasOpenTransaction(String group) {
    return !running
        .server()
        .get("/api/v1/transactions?state=held&group=" + group)
        .contains("\"transactions\":[]");
  }

  private ConfigurableApplicationContext start(String name, String... settings) {
    return new SpringApplicationBuilder(EscrowAutoConfiguration.class)
        .web(WebApplicationType.NONE)
        .bannerMode(Banner.Mode.OFF)
        .initializers((GenericApplicationContext context) -> {
          context.registerBean(DataSource.class, () -> source);
          context.registerBean(
              JdbcTransactionManager.class, () -> new JdbcTransactionManager(source));
          context.registerBean(Ledger.class, () -> new Ledger(sql));
        })
        .properties(
            "spring.application.name=" + name, "escrowmq.client.servers=" + running.address())
        .properties(settings)
        .run();
  }

  private List<String> ledger() {
    return sql.queryForList("select entry from ledger order by id", String.class);
  }
}
