package io.escrowmq.teller;

import static io.escrowmq.teller.StatementApplication.GROUP;
import static io.escrowmq.teller.StatementApplication.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.server.process.ShardedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Three Spring applications send and receive keyed messages through three servers, while calls fail
 * or hang, processes are killed, and the topic is resized. Afterwards, each account's statement
 * must have each entry once and in order.
 */
@Tag("campaign")
final class KeyOrderCampaignIT {
  private static final int PROCESSES = 3;
  private static final int EFFECTS_BETWEEN_FAULTS = 200;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Pattern COUNT = Pattern.compile("\"count\":(\\d+)");

  private final long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
  private final Random random = new Random(seed);
  private final List<Process> applications = new ArrayList<>();
  private BankApplicationLauncher launcher;
  private Map<String, String> settings;
  private List<ServerProcess> servers;
  private JdbcTemplate sql;
  private int queues = 2;
  private int resent;

  private enum Fault {
    KILL_APPLICATION,
    RESIZE,
    KILL_SERVER,
    RESEND
  }

  @Test
  void eachEntryTakesEffectOnceAndInOrder(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
      throws Exception {
    int rounds = Integer.getInteger("escrowmq.rounds", 10);
    System.out.println("key order: seed " + seed + ", logs in " + directory);
    launcher = new BankApplicationLauncher(directory, StatementApplication.class);
    try (DevPostgres database = DevPostgres.start();
        ShardedCluster cluster =
            ShardedCluster.start(
                directory.resolve("server"),
                ShardedCluster.onDatabase(database.url("store"), PROCESSES),
                List.of())) {
      servers = cluster.servers();
      try {
        start(database.url("statements"));
        for (int round = 1; round <= rounds; round++) {
          List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
          Collections.shuffle(faults, random);
          for (Fault fault : faults) {
            awaitProgress();
            inject(fault);
            System.out.println("round " + round + ", " + fault + ": " + summary());
          }
        }
        finish();
      } finally {
        applications.forEach(it -> it.destroyForcibly().onExit().join());
      }
    }
  }

  private void start(String url) throws IOException {
    sql = new JdbcTemplate(new DriverManagerDataSource(url));
    StatementApplication.TABLES.forEach(sql::execute);
    assertThat(request("POST", "/topics", "{\"name\":\"" + TOPIC + "\",\"queues\":" + queues + "}"))
        .contains(TOPIC);
    settings =
        Map.of(
            "escrowmq.client.servers",
            servers.stream().map(ServerProcess::nameServer).collect(Collectors.joining(";")),
            "escrowmq.client.create-tables",
            "always",
            "spring.application.name",
            GROUP,
            "spring.sql.init.mode",
            "never",
            "spring.datasource.url",
            url);
    while (applications.size() < PROCESSES) {
      applications.add(launchApplication());
    }
  }

  private Process launchApplication() throws IOException {
    return launcher.start(settings, CrashInjector.Step.NEVER, 1);
  }

  /** Waits for further effects, although some keys wait behind their dead letters. */
  private void awaitProgress() {
    int target = effects() + EFFECTS_BETWEEN_FAULTS;
    await("further effects")
        .atMost(TIMEOUT)
        .failFast(
            "an application has ended", () -> !applications.stream().allMatch(Process::isAlive))
        .until(() -> effects() >= target);
    assertInOrder();
  }

  private void inject(Fault fault) throws IOException {
    int victim = random.nextInt(PROCESSES);
    switch (fault) {
      case KILL_APPLICATION -> {
        applications.get(victim).destroyForcibly().onExit().join();
        applications.set(victim, launchApplication());
      }
      case KILL_SERVER -> {
        servers.get(victim).kill();
        servers.get(victim).restart();
      }
      case RESIZE -> resize(1 + (queues + victim) % 4);
      case RESEND -> repairAndResend();
    }
  }

  private void resize(int count) {
    queues = count;
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() ->
            assertThat(request("PUT", "/topics/" + TOPIC, "{\"queues\":" + count + "}"))
                .contains("\"writeQueues\":" + count));
  }

  /** A request that fails during a takeover leaves its dead letters to the next one. */
  private void repairAndResend() {
    sql.update("delete from poisoned");
    Matcher count =
        COUNT.matcher(request("POST", "/dead-letters/" + GROUP + "/resends", "{\"all\":{}}"));
    resent += count.find() ? Integer.parseInt(count.group(1)) : 0;
  }

  private void finish() {
    await("a hung call").atMost(TIMEOUT).until(() -> hungCalls() > 0);
    await("a dead letter")
        .atMost(TIMEOUT)
        .until(
            () -> resent > 0 || request("GET", "/dead-letters/" + GROUP, "").contains("poisoned"));
    assertThat(applications).allMatch(Process::isAlive);
    sql.update("update sending set enabled = false");
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(2))
        .untilAsserted(() -> {
          repairAndResend();
          assertThat(effects()).as("effects").isGreaterThanOrEqualTo(sent());
        });
    System.out.println("finished: " + summary());
    assertInOrder();
    assertThat(effects()).isEqualTo(sent());
  }

  /** The nth effect of an account must be its entry n, which also excludes gaps and duplicates. */
  private void assertInOrder() {
    assertThat(
            sql.queryForList(
                """
                select * from (select account, entry, row_number() over (partition by account order by id) as place
                  from statements) numbered where entry <> place order by place limit 20
                """))
        .as("entries that are out of order, with seed %d", seed)
        .isEmpty();
  }

  private String request(String method, String path, String json) {
    return servers.get(random.nextInt(PROCESSES)).request(method, "/api/v1" + path, json);
  }

  private int sent() {
    return sql.queryForObject("select sum(entries) from accounts", Integer.class);
  }

  private int effects() {
    return sql.queryForObject("select count(*) from statements", Integer.class);
  }

  private int hungCalls() {
    return sql.queryForObject(
        "select case when is_called then last_value else 0 end from hung_calls", Integer.class);
  }

  private String summary() {
    return "%s sent, %s effects, %s hung calls, %s resent dead letters"
        .formatted(sent(), effects(), hungCalls(), resent);
  }
}
