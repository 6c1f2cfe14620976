package io.escrowmq.rehearsal.load;

import static io.escrowmq.rehearsal.site.Checks.await;

import io.escrowmq.rehearsal.bank.SagaEvent;
import io.escrowmq.rehearsal.site.Cleanup;
import io.escrowmq.rehearsal.site.RehearsalFailure;
import io.escrowmq.rehearsal.site.Site;
import io.escrowmq.samples.demo.DemoProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** A bank of the Spring sample in its own process, with a connection to its database. */
record BankApplication(String name, DemoProcess process, JdbcClient database) {

  /** Starts the bank with the guide's settings and further beans, without waiting. */
  static BankApplication start(
      Site site, String name, Class<?> main, List<Class<?>> beans, String url, Cleanup cleanup)
      throws IOException {
    List<String> arguments = new ArrayList<>();
    site.applications()
        .properties("spring-settings")
        .forEach((key, value) -> arguments.add("--" + key + "=" + value));
    // The logback.xml of dev-postgres would hide the line that reports the start.
    arguments.add("--logging.level.root=info");
    arguments.add("--spring.datasource.url=" + url);
    arguments.add(
        "--spring.main.sources="
            + beans.stream().map(Class::getName).collect(Collectors.joining(",")));
    arguments.add(
        "--spring.sql.init.schema-locations=classpath:"
            + name
            + ".sql,classpath:io/escrowmq/rehearsal/load/rehearsal.sql");
    String secret =
        site.secrets().value(name.toUpperCase(Locale.ROOT).replace('-', '_') + "_SECRET");
    DemoProcess process =
        DemoProcess.start(
            Path.of(System.getProperty("java.home"), "bin", "java"),
            main,
            arguments,
            Map.of("MQ_SECRET", secret),
            site.applications().path(name + ".log"));
    cleanup.<AutoCloseable>add(process::kill);
    return new BankApplication(
        name, process, JdbcClient.create(cleanup.add(new SingleConnectionDataSource(url, true))));
  }

  void awaitStart() throws Exception {
    await(
        name + " has started",
        () -> {
          if (!process.isAlive()) {
            throw new RehearsalFailure(
                name + " has exited; see " + process.log() + ":\n  " + process.lastLines());
          }
          return process.lines().stream()
              .anyMatch(line -> line.matches(".* Started \\w+Bank in .*"));
        });
  }

  long cents() {
    return database.sql("select sum(cents) from account").query(Long.class).single();
  }

  long transferCount() {
    return database.sql("select count(*) from transfer").query(Long.class).single();
  }

  long count(SagaEvent event) {
    return database
        .sql("select count(*) from saga_event where kind = ?")
        .param(event.name())
        .query(Long.class)
        .single();
  }

  List<BankRecount.TransferRow> transfers() {
    return database
        .sql("select id, cents from transfer")
        .query((row, _) -> new BankRecount.TransferRow(row.getString(1), row.getLong(2)))
        .list();
  }

  List<BankRecount.SagaRow> sagaEvents() {
    return database
        .sql("select id, kind from saga_event")
        .query((row, _) ->
            new BankRecount.SagaRow(row.getString(1), SagaEvent.valueOf(row.getString(2))))
        .list();
  }
}
