package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls of {@code escrowmq_send} and a client's sends keep each key's order through a takeover,
 * growth and resizes.
 */
@Tag("campaign")
final class SqlSendRoutingIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final List<String> SCHEMAS = List.of("first", "second");
  private static final int KEYS = 12;
  private static final int ROWS_PER_KEY = 100;

  @AutoClose private final DevPostgres database = DevPostgres.start();
  private int sentPerKey;

  @Test
  void eachKeyArrivesOnceAndInOrder(@TempDir Path directory) throws Exception {
    for (String schema : SCHEMAS) {
      execute(schema, "create schema " + schema);
      for (String script : List.of("outbox", "routines")) {
        execute(
            schema, ServerCommand.run(ServerProcess.jar(), "ddl", script, "--vendor=postgresql"));
      }
    }
    String[] outboxes = {
      "--escrowmq.outbox.first.url=" + database.url("first"),
      "--escrowmq.outbox.second.url=" + database.url("second")
    };
    try (ServerProcess one = ClusterServers.start(directory.resolve("one"), database, 2, outboxes);
        ServerProcess two = ClusterServers.start(directory.resolve("two"), database, 2, outboxes)) {
      ClusterServers.awaitShared(one, two);
      two.request("POST", "/api/v1/topics", "{\"name\":\"orders\",\"queues\":2}");
      enqueue();
      two.request("PUT", "/api/v1/cluster/shards", "{\"shards\":3}");
      enqueue();
      awaitServed(two);
      enqueue();
      two.request("PUT", "/api/v1/topics/orders", "{\"queues\":5,\"brokers\":[\"all\"]}");
      enqueue();
      two.request("PUT", "/api/v1/topics/orders", "{\"queues\":3}");
      enqueue();
      one.kill();
      enqueue();
      try (EscrowClient client = EscrowClient.at(two.nameServer()).timeout(TIMEOUT).start()) {
        verify(client, two);
      }
    }
  }

  private void verify(EscrowClient client, ServerProcess server) {
    Map<String, List<Integer>> numbers = new ConcurrentHashMap<>();
    Map<String, Long> lastOffsets = new ConcurrentHashMap<>();
    client.listen(
        Listening.to("orders", "ledger").ordered(),
        message -> {
          String[] parts = message.text().split(" ", -1);
          lastOffsets.put(parts[0], message.offset());
          numbers
              .computeIfAbsent(parts[0], _ -> new CopyOnWriteArrayList<>())
              .add(Integer.valueOf(parts[1]));
        });
    await()
        .atMost(TIMEOUT)
        .until(
            () -> numbers.values().stream().filter(it -> it.contains(sentPerKey)).count(),
            it -> it == (long) KEYS * SCHEMAS.size());
    assertThat(numbers.values())
        .containsOnly(IntStream.rangeClosed(1, sentPerKey).boxed().toList());
    Map.copyOf(lastOffsets)
        .forEach((key, offset) -> {
          var sent = client.send(Outgoing.to("orders", key + " 0").orderedBy(key));
          String last =
              "/api/v1/messages/orders/%s/%s?broker=%s"
                  .formatted(sent.queue(), offset, sent.broker());
          assertThat(server.get(last))
              .as("the client's queue of " + key)
              .contains(key + " " + sentPerKey);
        });
  }

  private static void awaitServed(ServerProcess server) {
    await()
        .atMost(TIMEOUT)
        .until(() -> server.get("/api/v1/cluster").split("\"served\":true", -1).length == 4);
  }

  private void enqueue() throws SQLException {
    for (String schema : SCHEMAS) {
      execute(
          schema,
          ("select escrowmq_send('orders', k || ' ' || n, ordering_key => k) from (select n, '%s' || i as k"
                  + " from generate_series(%s, %s) n, generate_series(1, %s) i order by n) numbered")
              .formatted(schema, sentPerKey + 1, sentPerKey + ROWS_PER_KEY, KEYS));
    }
    sentPerKey += ROWS_PER_KEY;
  }

  private void execute(String schema, String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection(database.url(schema));
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
