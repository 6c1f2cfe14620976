package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.Cli;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlRoutines;
import io.escrowmq.tables.TableSchema;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A receiver that follows the manual of the SQL routines is restored, beside a cluster. */
final class RestoredReceiverIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final JsonMapper JSON = new JsonMapper();

  @TempDir Path directory;
  @AutoClose private final DevPostgres postgres = DevPostgres.start();
  @AutoClose private final HttpClient http = HttpClient.newHttpClient();
  private RunningServer server;
  private String api;
  private String checks = "null";

  @Test
  void everyCreditExistsOnceAfterTheReplay() throws Exception {
    sql("postgres", "create database bank");
    sql("bank", TableSchema.DEFAULT.script(DatabaseVendor.POSTGRESQL, ApplicationTable.INBOX));
    sql("bank", SqlRoutines.script(DatabaseVendor.POSTGRESQL, TableSchema.DEFAULT));
    sql("bank", "create table credit (id text)");
    try (RunningServer started = startCluster()) {
      server = started;
      JsonNode endpoints = JSON.readTree(directory.resolve("endpoints.json"));
      api = "http://" + endpoints.path("httpMessages").asString() + "/api/v1/";
      mq("topic create transfers");
      mq("group create credits");
      transfer(0, 10);
      verify();
      backUp();
      transfer(10, 20);
      verify();
      transfer(20, 30);
      assertThat(mq("recovery list")).doesNotContain("rewound");

      restore(10);
      assertThat(mq("recovery list")).containsPattern("receiver rewound +credits +needs attention");
      send(30, 40);
      assertThat(receive()).as("the group is paused").isEmpty();
      replay(40);

      // Only one shard finds this loss.
      backUp();
      transfer(40, 41);
      restore(40);
      await().atMost(TIMEOUT).until(this::isPaused);
      replay(41);
    }
  }

  private void backUp() throws SQLException {
    sql("postgres", "drop database if exists backup");
    sql("postgres", "create database backup template bank");
  }

  private void restore(int credits) throws Exception {
    sql("postgres", "drop database bank with (force)");
    sql("postgres", "create database bank template backup");
    assertThat(credits()).isEqualTo(credits + " " + credits);
    verify();
  }

  private void replay(int credits) throws Exception {
    mq("group reset credits transfers --earliest --yes");
    mq("group resume credits");
    awaitCredits(credits);
    verify();
    assertThat(isPaused()).isFalse();
  }

  private boolean isPaused() {
    return mq("group show credits").contains("paused");
  }

  private RunningServer startCluster() {
    return RunningServer.start(
        directory,
        "--escrowmq.storage.type=jdbc",
        "--escrowmq.storage.jdbc.url=" + postgres.url("mq"),
        "--escrowmq.cluster.shards=2",
        "--escrowmq.cluster.lease=30s",
        "--escrowmq.http.port=0");
  }

  private void transfer(int from, int to) throws Exception {
    send(from, to);
    awaitCredits(to);
  }

  private void send(int from, int to) throws Exception {
    post(
        "messages",
        IntStream.range(from, to)
            .mapToObj(it -> Map.of("topic", "transfers", "orderingKey", "k" + it, "body", "t" + it))
            .toList());
  }

  private void awaitCredits(int count) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          for (JsonNode message : receive()) {
            post("groups/credits/ack", Map.of("receipts", List.of(credit(message))));
          }
          assertThat(credits()).isEqualTo(count + " " + count);
        });
  }

  private String credits() throws SQLException {
    return sql("bank", "select count(*) || ' ' || count(distinct id) from credit");
  }

  private JsonNode receive() throws Exception {
    return post("groups/credits/receive", Map.of("topic", "transfers")).path("messages");
  }

  private String credit(JsonNode message) throws SQLException {
    try (Connection bank = connect("bank")) {
      bank.setAutoCommit(false);
      boolean isNew =
          sql(bank, "call escrow_inbox_begin('credits', ?)", message.toString()).equals("t");
      if (isNew) {
        sql(bank, "insert into credit values (?)", message.path("body").asString());
      }
      sql(bank, "call escrow_inbox_finish(?)", isNew);
      String receipt =
          sql(
              bank,
              "call escrow_inbox_receipt('credits', ?, ?)",
              message.path("uniqueId").asString(),
              message.path("receipt").asString());
      bank.commit();
      return receipt;
    }
  }

  /** The first round fetches the checks of both shards, and the second one answers them. */
  private void verify() throws Exception {
    for (int round = 0; round < 2; round++) {
      try (Connection bank = connect("bank")) {
        String report = sql(bank, "call escrow_verify(?)", checks);
        JsonNode response = post("groups/credits/verify", Map.of("report", report));
        assertThat(response.path("checks")).hasSize(2);
        checks = response.toString();
      }
    }
  }

  private JsonNode post(String path, Object body) throws Exception {
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(URI.create(api + path))
                .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body)))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isIn(200, 201);
    return JSON.readTree(response.body());
  }

  private Connection connect(String database) throws SQLException {
    return DriverManager.getConnection(
        postgres.url("public").replace("/postgres?", "/" + database + "?"));
  }

  private String sql(String database, String statement) throws SQLException {
    try (Connection connection = connect(database);
        Statement open = connection.createStatement()) {
      return open.execute(statement) ? firstValue(open.getResultSet()) : "";
    }
  }

  private static String sql(Connection connection, String statement, Object... values)
      throws SQLException {
    try (PreparedStatement prepared = connection.prepareStatement(statement)) {
      for (int i = 0; i < values.length; i++) {
        prepared.setObject(i + 1, values[i]);
      }
      return prepared.execute() ? firstValue(prepared.getResultSet()) : "";
    }
  }

  private static String firstValue(ResultSet rows) throws SQLException {
    return rows.next() ? rows.getString(1) : "";
  }

  private String mq(String command) {
    StringWriter out = new StringWriter();
    Cli cli =
        new Cli(
            new CommandEnvironment(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                Set.of(),
                Map.of()));
    String[] words = (command + " --server " + server.url()).split(" ", -1);
    int status = Cli.run(cli, new PrintWriter(out), new PrintWriter(out), words);
    assertThat(status).as(out.toString()).isZero();
    return out.toString();
  }
}
