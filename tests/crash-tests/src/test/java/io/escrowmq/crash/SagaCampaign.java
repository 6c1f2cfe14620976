package io.escrowmq.crash;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.saga.SagaEnd;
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
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;

/**
 * Runs sagas while their services, the starting application, the server and the database are killed
 * in turn, and a client resends commands late. At the end, each committed trip must have ended
 * once, either complete or undone, and no other trip may have left an effect.
 */
final class SagaCampaign {
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(8);
  private static final String TABLES =
      """
      create table trip (id text primary key, booked boolean);
      create table effect (trip text, what text, amount int);
      create table provider (id text primary key, trip text, rented boolean);
      create table closed (since int);
      """;

  private final String nameServers;
  private final DevPostgres database;
  private final String url;
  private final Path log;
  private final long pauseMs;
  private final Map<String, Process> running = new HashMap<>();

  /** The outcomes by saga key and message id, because a listener may receive a message twice. */
  private final Map<String, Map<String, SagaEnd>> ends = new ConcurrentHashMap<>();

  private final AtomicInteger complete = new AtomicInteger();
  private final AtomicInteger meddled = new AtomicInteger();

  SagaCampaign(String nameServers, DevPostgres database, Path directory) {
    this(nameServers, database, directory, 50);
  }

  /** {@code pauseMs} is the time between the starts of two sagas. */
  SagaCampaign(String nameServers, DevPostgres database, Path directory, long pauseMs) {
    this.pauseMs = pauseMs;
    this.nameServers = nameServers;
    this.database = database;
    this.url = database.url("travel");
    this.log = directory.resolve("applications.log");
  }

  /** The faults during which the sagas run. */
  @FunctionalInterface
  interface Faults {
    void inject() throws Exception;
  }

  /** Kills each of the four kinds of process once per round, and returns the violations. */
  List<String> run(int rounds, LightCampaign.Killer server) throws Exception {
    return runDuring(() -> {
      for (int kill = 0; kill < 4 * rounds; kill++) {
        awaitProgress();
        switch (kill % 4) {
          case 0 -> restart("services");
          case 1 -> restart("agency");
          case 2 -> server.strike(kill / 4);
          default -> database.crash();
        }
      }
    });
  }

  /** Runs sagas until the faults are over, and returns the violations. */
  List<String> runDuring(Faults faults) throws Exception {
    execute(
        TABLES
            + TableSchema.DEFAULT.script(
                DatabaseVendor.POSTGRESQL,
                ApplicationTable.STEP,
                ApplicationTable.INBOX_CHECKPOINT));
    try (EscrowClient client = EscrowClient.at(nameServers).timeout(AWAIT_TIMEOUT).start()) {
      client.listen(
          Listening.to(SagaServiceMain.TRAVEL.endTopic(), "audit").byQueue(), this::ended);
      SagaServiceMain.STEPS.forEach(step ->
          client.listen(
              Listening.to(step, "meddler-" + step).byQueue().concurrency(1), this::meddle));
      restart("services");
      restart("agency");
      faults.inject();
      awaitProgress();
      execute("insert into closed values (1)");
      Awaitility.await("every trip to end")
          .atMost(AWAIT_TIMEOUT)
          .pollInterval(Duration.ofMillis(500))
          .during(Duration.ofSeconds(7))
          .until(() -> ends.keySet().containsAll(booked()));
      List<String> wrong = compare();
      System.out.printf(
          "saga campaign: %d sagas, %d of them complete, %d commands repeated late, %d wrong%n",
          ends.size(), complete.get(), meddled.get(), wrong.size());
      return wrong.stream().limit(20).toList();
    } finally {
      running.values().forEach(Process::destroyForcibly);
    }
  }

  private void ended(Received message) {
    SagaEnd end = SagaEnd.parse(message.text());
    if (ends.computeIfAbsent(end.key(), _ -> new ConcurrentHashMap<>()).put(message.id(), end)
            == null
        && end.complete()) {
      complete.incrementAndGet();
    }
  }

  /** Resends one command in four, up to five seconds later, which also causes a duplicate reply. */
  private void meddle(Received command) {
    if (ThreadLocalRandom.current().nextInt(4) == 0) {
      Instant later = Instant.now().plusMillis(ThreadLocalRandom.current().nextInt(5_000));
      if (command.property("again").isEmpty()) {
        Wire.sendBeside(
            command,
            Outgoing.to(command.topic(), command.body())
                .property("again", "true")
                .deliverAt(later));
        meddled.incrementAndGet();
      }
    }
  }

  /** Returns the number of sagas that have ended, complete or undone. */
  int endedCount() {
    return ends.size();
  }

  private void awaitProgress() {
    int before = complete.get();
    Awaitility.await("sagas to go on")
        .atMost(AWAIT_TIMEOUT)
        .pollInterval(Duration.ofMillis(13))
        .until(() -> complete.get() >= before + 3);
  }

  private void restart(String application) throws IOException, InterruptedException {
    if (running.containsKey(application)) {
      running.get(application).destroyForcibly().waitFor();
    }
    running.put(
        application,
        ClientJvm.command(
                List.of(),
                SagaServiceMain.class,
                nameServers,
                url,
                application,
                Long.toString(pauseMs))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start());
  }

  private Set<String> booked() throws SQLException {
    return pairs("select id, '' from trip where booked").keySet();
  }

  private List<String> compare() throws SQLException {
    Map<String, String> effects =
        pairs(
            """
            select trip, string_agg(what || ' ' || amount, ', ' order by what collate "C") from (
              select trip, what, sum(amount) amount from effect group by trip, what
              union all select trip, 'car', count(*) from provider where rented group by trip) sums
            where amount <> 0 group by trip\
            """);
    Set<String> booked = booked();
    Set<String> all = new TreeSet<>(ends.keySet());
    all.addAll(effects.keySet());
    List<String> wrong = new ArrayList<>();
    for (String trip : all) {
      Collection<SagaEnd> told = ends.getOrDefault(trip, Map.of()).values();
      String expected =
          told.stream().anyMatch(SagaEnd::complete)
              ? "car 1, flight 1, hotel 1, hotel confirmed 1, mail 1, payment 1"
              : "";
      if (!booked.contains(trip)
          || told.size() != 1
          || !effects.getOrDefault(trip, "").equals(expected)) {
        wrong.add(
            trip
                + ": committed "
                + booked.contains(trip)
                + ", "
                + told
                + ", effects "
                + effects.get(trip));
      }
    }
    return wrong;
  }

  private Map<String, String> pairs(String query) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      Map<String, String> pairs = new HashMap<>();
      while (rows.next()) {
        pairs.put(rows.getString(1), rows.getString(2));
      }
      return pairs;
    }
  }

  private void execute(String script) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(script);
    }
  }
}
