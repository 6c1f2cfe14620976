package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.crash.SagaUpdateServiceMain.Transfer;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two instances of a bank are updated from version 1 to 2 and back, again and again, while
 * transfers run. Each update kills an instance: at a random moment, or between a commit and its
 * reply. In the end every account is exact. A round is one kill; {@code -Descrowmq.rounds=300}.
 */
@Tag("campaign")
final class SagaUpdateCampaignIT {
  private static final int ROUNDS = Integer.getInteger("escrowmq.rounds", 300);
  private static final long SEED = Long.getLong("escrowmq.seed", System.nanoTime());
  private static final int ACCOUNTS = 20;
  private static final Duration START_INTERVAL = Duration.ofMillis(60);
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final Random random = new Random(SEED);
  private final Map<String, Transfer> started = new ConcurrentHashMap<>();
  private final Map<String, SagaEnd> ends = new ConcurrentHashMap<>();
  private final Process[] instances = new Process[2];
  private String nameServer;
  private String url;
  private EscrowSagas sagas;

  @TempDir Path directory;

  @AfterEach
  void stopInstances() {
    for (Process instance : instances) {
      if (instance != null) {
        instance.destroyForcibly();
      }
    }
  }

  @Test
  void killsDuringRollingUpdatesKeepEveryAccountExact() throws Exception {
    System.out.println("saga update campaign: seed " + SEED);
    try (DevPostgres database = DevPostgres.start();
        ServerProcess server = LightCampaignIT.startAsking(directory);
        EscrowClient client = EscrowClient.at(server.nameServer()).timeout(TIMEOUT).start()) {
      nameServer = server.nameServer();
      url = database.url("bank");
      sagas = new EscrowSagas(client, SagaServiceMain.TEXTS);
      createTables();
      client.listen(
          Listening.to(SagaUpdateServiceMain.TRANSFER.endTopic(), "audit").byQueue(),
          message -> {
            SagaEnd end = SagaEnd.parse(message.text());
            ends.put(end.key(), end);
          });
      launch(0, 1);
      launch(1, 1);
      for (int round = 0; round < ROUNDS; round++) {
        kill(instances[round % 2]);
        launch(round % 2, round % 4 < 2 ? 2 : 1);
      }
      // Only version 2 can finish the steps of both versions.
      for (int slot = 0; slot < instances.length; slot++) {
        kill(instances[slot]);
        launch(slot, 2);
      }
      await("every transfer to end").atMost(TIMEOUT).until(() -> ends.size() >= started.size());
      audit();
    }
  }

  private void createTables() throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(
          TableSchema.DEFAULT.script(
                  DatabaseVendor.POSTGRESQL,
                  ApplicationTable.STEP,
                  ApplicationTable.INBOX_CHECKPOINT)
              + "create table provider (saga text primary key, charged boolean);"
              + "create table account (id int primary key, cents bigint, reserved bigint);"
              + "insert into account select generate_series(0, %s), 0, 0".formatted(ACCOUNTS));
    }
  }

  private void kill(Process instance) throws IOException {
    if (random.nextInt(3) == 0) {
      instance.destroyForcibly();
    } else {
      instance.getOutputStream().write(1);
      instance.getOutputStream().flush();
    }
    transferUntil("an instance to die", () -> !instance.isAlive());
  }

  /** Logging is off, because configuring it would take a third of the time to start. */
  private void launch(int slot, int version) throws IOException {
    Process instance =
        ClientJvm.command(
                List.of(
                    "-Xmx64m",
                    "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
                    "-Dslf4j.internal.verbosity=WARN"),
                SagaUpdateServiceMain.class,
                nameServer,
                url,
                Integer.toString(version))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    instances[slot] = instance;
    transferUntil("an instance to serve", () -> instance.getInputStream().available() > 0);
  }

  private void transferUntil(String event, Callable<Boolean> condition) {
    await(event)
        .atMost(TIMEOUT)
        .pollInSameThread()
        .pollInterval(START_INTERVAL)
        .until(() -> {
          String key = "t-" + started.size();
          Transfer transfer = new Transfer(account(), account(), 1 + random.nextInt(1_000));
          started.put(key, transfer);
          sagas.start(SagaUpdateServiceMain.TRANSFER, key, transfer.text());
          return condition.call();
        });
  }

  private int account() {
    return 1 + random.nextInt(ACCOUNTS);
  }

  private void audit() throws SQLException {
    List<String> complete =
        ends.values().stream().filter(SagaEnd::complete).map(SagaEnd::key).toList();
    long[] cents = new long[ACCOUNTS + 1];
    for (String key : complete) {
      Transfer transfer = started.get(key);
      cents[transfer.from()] -= transfer.cents();
      cents[transfer.to()] += transfer.cents();
      cents[SagaUpdateServiceMain.FEES]++;
    }
    System.out.printf(
        "saga update campaign: %d kills, %d sagas, %d of them complete%n",
        ROUNDS + instances.length, started.size(), complete.size());

    assertThat(ends.keySet()).isEqualTo(started.keySet());
    assertThat(complete).isNotEmpty();
    assertThat(column("select cents || ' reserved ' || reserved from account order by id"))
        .isEqualTo(
            IntStream.rangeClosed(0, ACCOUNTS).mapToObj(i -> cents[i] + " reserved 0").toList());
    assertThat(column("select saga from provider where charged").stream().sorted().toList())
        .isEqualTo(complete.stream().sorted().toList());
  }

  private List<String> column(String query) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      List<String> values = new ArrayList<>();
      while (rows.next()) {
        values.add(rows.getString(1));
      }
      return values;
    }
  }
}
