package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.TestServer;
import io.escrowmq.sql.SqlFunction;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.Task;
import io.escrowmq.streams.Topology;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** SQL scripts on the class path of an application. */
@ExtendWith(TestServer.class)
@Tag("campaign")
class SqlScriptsIT {
  @TempDir private Path resources;

  private ApplicationContextRunner application(TestServer.Running server, String script)
      throws IOException {
    Files.writeString(
        Files.createDirectories(resources.resolve("escrowmq")).resolve("doubling.sql"), script);
    return new ApplicationContextRunner()
        .withClassLoader(
            new URLClassLoader(new URL[] {resources.toUri().toURL()}, getClass().getClassLoader()))
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues("escrowmq.client.servers=" + server.address());
  }

  @Test
  void aScriptRunsWithItsSettingsAndTheFunctionBeans(TestServer.Running server) throws IOException {
    Topology reader = Topology.of("doubled-reader");
    Table<String, Long> results =
        reader.stream("sql_doubled", Format.text())
            .keyBy("by-body", it -> it, Format.text())
            .count("bodies");
    application(
            server,
            "SET 'on-error' = 'skip'; CREATE TABLE sql_numbers (n INT); INSERT INTO sql_doubled SELECT twice(n) AS n FROM sql_numbers")
        .withBean(
            SqlFunction.class,
            () -> SqlFunction.of("twice", List.of("INT"), "BIGINT", it -> 2 * (Long) it.get(0)))
        .run(context -> {
          assertThat(context).hasSingleBean(TaskMeters.class);
          EscrowTemplate messages = context.getBean(EscrowTemplate.class);
          messages.send("sql_numbers", Map.of("n", "many"));
          messages.send("sql_numbers", Map.of("n", 21));
          Streams script = context.getBean(EscrowStreams.class).of("doubling");
          await()
              .atMost(Duration.ofMinutes(2))
              .until(() -> script.tasks().stream().mapToLong(Task::failed).sum() == 1);
          try (Streams streams = Streams.connect(server.address()).start(reader)) {
            await()
                .atMost(Duration.ofMinutes(2))
                .until(() -> streams.scan(results, 9).equals(Map.of("{\"n\":42}", 1L)));
          }
        });
  }

  @Test
  void aWrongScriptStopsTheStartWithItsPlace(TestServer.Running server) throws IOException {
    application(server, "CREATE TABLE t (n INT);\nINSERT INTO o SELECT m FROM t")
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasStackTraceContaining("escrowmq/doubling.sql cannot run: line 2, column 22"));
  }
}
