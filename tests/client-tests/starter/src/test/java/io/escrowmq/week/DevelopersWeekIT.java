package io.escrowmq.week;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spring.TestServer;
import io.escrowmq.week.BankVersions.Bank;
import io.escrowmq.week.BankVersions.Friday;
import io.escrowmq.week.BankVersions.Monday;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The everyday actions of a developer, with the default settings and the servers of --dev. */
@ExtendWith({TestServer.class, OutputCaptureExtension.class})
final class DevelopersWeekIT {

  private static final String OWN = "week";
  private static final String COLLEAGUE = "week_colleague";
  private static final String TABLE_PASSES = "the table passes from the disposable cluster";
  private static final int PAYMENTS_PER_STEP = 8;

  private final TestServer.Running running;
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private int payments;

  DevelopersWeekIT(TestServer.Running running) {
    this.running = running;
  }

  @AfterEach
  void close() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  @Test
  void theWeekEndsWithExactBooksAndNoFinding(CapturedOutput log) throws IOException {
    ServerProcess first = startServer(ServerProcess.newFolder("week-first"));
    Path data = ServerProcess.newFolder("week-second");
    ServerProcess second = startServer(data);
    recreate(OWN);
    recreate(COLLEAGUE);
    var application = start(Monday.class, OWN, first);
    pay(application);
    awaitExactBooks(first);

    // Switch brokers while rows wait and the former broker runs.
    first.stop();
    pay(application);
    application.close();
    first.restart();
    application = start(Monday.class, OWN, second);
    pay(application);
    awaitExactBooks(second);

    // Wipe the broker under the running application.
    second.stop();
    FileSystemUtils.deleteRecursively(data);
    second.restart();
    List<String> stored = pay(application);
    awaitExactBooks(second);
    assertThat(log.getAll().lines()).filteredOn(it -> it.contains(TABLE_PASSES)).hasSize(2);

    // Recreate the database, which must not get the earlier payments.
    application.close();
    recreate(OWN);
    application = start(Monday.class, OWN, second);
    stored.addAll(pay(application));
    awaitExactBooks(second);

    // Share the broker with a colleague, who has another database.
    var colleague = start(Monday.class, COLLEAGUE, second);
    until(() -> assertThat(get(second, "groups/credit-bank").path("members")).hasSize(2));
    stored.addAll(pay(colleague));
    stored.addAll(pay(application));
    awaitExactBooks(second);

    // Rename the group and a field, and add a listener, while payments of the old form wait.
    application.close();
    second.request("PUT", "/api/v1/groups/credit-bank/paused", "{\"paused\":true}");
    stored.addAll(pay(colleague));
    until(() -> assertThat(rows(COLLEAGUE, "select id from escrow_outbox")).isEmpty());
    colleague.close();
    second.request("PUT", "/api/v1/groups/credit-bank/paused", "{\"paused\":false}");
    application = start(Friday.class, OWN, second);
    stored.addAll(pay(application));
    awaitExactBooks(second);
    until(() -> assertThat(entries("audits")).containsExactlyInAnyOrderElementsOf(stored));

    // Stop for the weekend.
    application.close();
    assertThat(entries("credits")).containsExactlyInAnyOrderElementsOf(entries("debits"));
    assertQuietAfterAnHour(first);
    assertQuietAfterAnHour(second);
  }

  private static void assertQuietAfterAnHour(ServerProcess server) throws IOException {
    server.sendCommand("advance", Long.toString(Duration.ofHours(1).toMillis()));
    assertThat(get(server, "cluster").path("disposable").asBoolean()).isTrue();
    assertThat(get(server, "overview").required("findings")).isEmpty();
    assertThat(get(server, "recovery-events").required("items")).isEmpty();
    assertThat(Files.readString(server.log())).contains("is silent, and the disposable store");
  }

  private ServerProcess startServer(Path data) {
    ServerProcess server =
        ServerProcess.startControlled(
            ServerProcess.jar(), data, List.of("--escrowmq.disposable=true"));
    opened.push(server);
    return server;
  }

  private void recreate(String schema) {
    sql(schema).execute("drop schema " + schema + " cascade");
    for (String table : List.of("debits", "credits", "audits")) {
      sql(schema).execute("create table " + table + " (id int, cents bigint)");
    }
  }

  private ConfigurableApplicationContext start(
      Class<? extends Bank> version, String schema, ServerProcess server) {
    ConfigurableApplicationContext context =
        new SpringApplicationBuilder(version)
            .web(WebApplicationType.NONE)
            .run(
                "--spring.application.name=bank",
                "--logging.level.io.escrowmq.outbox.OutboxOwnership=INFO",
                "--spring.datasource.url=" + running.postgres().url(schema),
                "--escrowmq.client.servers=" + server.nameServer(),
                "--escrowmq.client.create-tables=always");
    opened.push(context);
    return context;
  }

  /** Returns the entries that the payments must cause. */
  private List<String> pay(ConfigurableApplicationContext application) {
    List<String> paid = new ArrayList<>();
    while (paid.size() < PAYMENTS_PER_STEP) {
      payments++;
      application.getBean(Bank.class).pay(payments, 100 + payments);
      paid.add(payments + ":" + (100 + payments));
    }
    return paid;
  }

  private void awaitExactBooks(ServerProcess server) {
    until(() -> {
      assertThat(entries("credits")).containsExactlyInAnyOrderElementsOf(entries("debits"));
      assertThat(get(server, "groups/credit-bank").required("lag").asLong()).isZero();
      assertThat(get(server, "overview").required("findings")).isEmpty();
    });
  }

  private List<String> entries(String table) {
    return Stream.of(OWN, COLLEAGUE)
        .flatMap(it -> rows(it, "select id || ':' || cents from " + table).stream())
        .toList();
  }

  private List<String> rows(String schema, String query) {
    return sql(schema).query(query, (row, index) -> row.getString(1));
  }

  private JdbcTemplate sql(String schema) {
    return new JdbcTemplate(new DriverManagerDataSource(running.postgres().url(schema)));
  }

  private static JsonNode get(ServerProcess server, String path) {
    return JsonMapper.shared().readTree(server.get("/api/v1/" + path));
  }

  private static void until(ThrowingRunnable assertion) {
    await()
        .pollInterval(Duration.ofMillis(250))
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(assertion);
  }
}
