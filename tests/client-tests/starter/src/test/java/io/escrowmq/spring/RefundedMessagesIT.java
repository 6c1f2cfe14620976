package io.escrowmq.spring;

import static io.escrowmq.spring.SendingApplication.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.FileSystemUtils;

/** A transfer is credited or refunded, and both only if an operator asks for that. */
@ExtendWith(TestServer.class)
final class RefundedMessagesIT {

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final HikariDataSource database = closeLater(new HikariDataSource());
  private final JdbcTemplate sql = new JdbcTemplate(database);
  private final TestServer.Running running;
  private AnnotationConfigApplicationContext context;
  private String name;

  record Bank(JdbcTemplate sql) {
    @EscrowListener(topic = "${name}", group = "${name}-credit", attempts = 2, backOff = "1s")
    void credit(String account) {
      sql.queryForObject("select name from accounts where name = ?", String.class, account);
      sql.update("insert into ledger values (?)", "credit " + account);
    }

    @EscrowDeadLetters(of = "${name}-credit")
    void giveBack(String account) {
      sql.update("insert into ledger values (?)", "refund " + account);
    }
  }

  RefundedMessagesIT(TestServer.Running running) {
    this.running = running;
  }

  @Test
  void aRestoreOfTheBrokerCreditsNoRefundedTransfer() throws IOException, SQLException {
    Path data = ServerProcess.newFolder("refunds");
    ServerProcess server = closeLater(ServerProcess.start(data));
    start(server, "refunded");
    transfer("ann");
    until(() -> ledger().contains("credit ann"));
    server.request("POST", "/api/v1/backups", "{\"to\":\"monday\"}");
    until(() -> server.get("/api/v1/backups/monday").contains("FINISHED"));
    transfer("bob");
    until(() -> ledger().contains("refund bob"));
    sql.update("insert into accounts values ('bob'), ('eve')");

    server.kill();
    FileSystemUtils.deleteRecursively(data);
    String backup = data.resolveSibling("data-backups").resolve("monday").toString();
    ServerCommand.run(
        ServerProcess.jar(), "restore", "--from", backup, "--to", "commitlog:" + data);
    server.restart();
    transfer("eve");

    until(() -> ledger().contains("credit eve"));
    assertThat(ledger()).containsExactly("credit ann", "credit eve", "refund bob");
    String letters = "/api/v1/dead-letters/refunded-credit";
    until(() -> server.get(letters).contains("\"handling\":\"DONE\""));
    assertThat(server.get(letters)).contains("has already handled");
    assertThat(server.request("POST", letters + "/resends", "{\"all\":{}}"))
        .contains("\"count\":0");

    server.request("POST", letters + "/resends", "{\"all\":{},\"handled\":true}");

    until(() -> ledger().contains("credit bob"));
    assertThat(ledger()).containsExactly("credit ann", "credit bob", "credit eve", "refund bob");
  }

  /** The rows are those that a restored broker, or a commit with an unknown outcome, leaves. */
  @Test
  void aCreditedTransferIsNotRefunded() throws SQLException {
    start(running.server(), "credited");
    List<Received> refused = new CopyOnWriteArrayList<>();
    transfer("bob");
    until(() -> ledger().contains("refund bob"));
    sql.update("delete from ledger");
    sql.update("delete from escrow_inbox where consumer_group = 'credited-credit'");
    sql.update(
        "update escrow_inbox set consumer_group = 'credited-credit' where consumer_group = ?",
        "credited-credit-dead-letters");

    running
        .server()
        .request(
            "POST",
            "/api/v1/groups/credited-credit-dead-letters/offset-resets",
            "{\"topic\":\"%DLQ%credited-credit\",\"to\":\"EARLIEST\"}");

    closeLater(EscrowClient.at(running.address()).start())
        .listen(Listening.to("%DLQ%credited-credit-dead-letters", "credited-audit"), refused::add);
    until(() -> !refused.isEmpty() || !ledger().isEmpty());
    assertThat(ledger()).isEmpty();
    assertThat(refused.getFirst().exceptionMessage().orElseThrow()).contains("has taken effect");
  }

  private void start(ServerProcess server, String topic) throws SQLException {
    name = topic;
    database.setJdbcUrl(running.postgres().url(name));
    sql.execute("create table ledger (entry text); create table accounts (name text)");
    sql.update("insert into accounts values ('ann')");
    server.request("POST", "/api/v1/topics", "{\"name\":\"" + name + "\",\"queues\":1}");
    context = closeLater(new AnnotationConfigApplicationContext());
    TestPropertyValues.of(
            "name=" + name,
            "escrowmq.client.group=" + name,
            "escrowmq.client.servers=" + server.nameServer(),
            "escrowmq.client.create-tables=always")
        .applyTo(context);
    context.getBeanFactory().registerSingleton("database", database);
    context.registerBean(JdbcTemplate.class, () -> sql);
    context.registerBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(database));
    context.register(Bank.class, EscrowAutoConfiguration.class);
    context.refresh();
  }

  /** All transfers have one ordering key, so each follows the outcome of the previous one. */
  private void transfer(String account) {
    EscrowTemplate messages = context.getBean(EscrowTemplate.class);
    new TransactionTemplate(context.getBean(JdbcTransactionManager.class))
        .executeWithoutResult(status -> messages.to(name).orderingKey("payer").send(account));
  }

  private List<String> ledger() {
    return sql.queryForList("select entry from ledger order by entry", String.class);
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    opened.push(resource);
    return resource;
  }

  @AfterEach
  void close() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }
}
