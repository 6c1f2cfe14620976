package io.escrowmq.programs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.postgres.DevPgBouncer;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.TestServer;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A listener that runs random {@link Program}s has each message's whole effect once, and sends the
 * messages of its committed bookings. Later calls for a message run an empty program. In the last
 * part, the outbox gets each row twice.
 */
@ExtendWith(TestServer.class)
@Tag("campaign")
final class ListenerProgramsIT {

  private static final long SEED = Long.getLong("escrowmq.seed", 1);
  private static final int PROGRAMS = 400;
  private static final int DUPLICATED = 40;
  private static final int IN_FLIGHT = 20;
  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(90);

  private static final String COPY_ROW =
      """
      insert into escrow_outbox (nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body)
      select nonce / 2, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body
      from escrow_outbox where body = convert_to(?, 'UTF8')
      """;

  private final Random random = new Random(SEED);
  private final Map<String, Program> unstarted = new ConcurrentHashMap<>();
  private final Map<String, Program> programs = new ConcurrentHashMap<>();
  private final Queue<String> delivered = new ConcurrentLinkedQueue<>();
  private final AtomicInteger calls = new AtomicInteger();
  private final TestServer.Running running;
  private volatile JdbcTemplate sql;
  private volatile Supplier<ProgramInterpreter> interpreters;

  ListenerProgramsIT(TestServer.Running running) {
    this.running = running;
  }

  @Test
  void onPostgres() {
    run("listener_direct", running.postgres().url("listener_direct"), false);
  }

  @Test
  void withJpa() {
    run("listener_jpa", running.postgres().url("listener_jpa"), true);
  }

  @Test
  void behindPgBouncer() throws IOException {
    try (DevPgBouncer pooler = RandomProgramsIT.pooler(running, "listener_pooled")) {
      run("listener_pooled", pooler.url(), false);
    }
  }

  private void run(String name, String url, boolean jpa) {
    System.out.println("listener programs: replay with -Descrowmq.seed=" + SEED);
    RandomProgramsIT.createTables(url);
    for (String topic : List.of(name, name + "-programs")) {
      running
          .server()
          .request("POST", "/api/v1/topics", "{\"name\":\"" + topic + "\",\"queues\":1}");
    }
    TenantApplication.Settings settings =
        new TenantApplication.Settings(name, running.address(), "outbox", List.of(url), true);
    try (EscrowClient client = EscrowClient.at(running.address()).start();
        TenantApplication application =
            new TenantApplication(settings, jpa, true, false, new ProgramListener(this::receive))) {
      client.listen(
          Listening.to(name, name).byQueue().ordered().concurrency(1),
          it -> delivered.add(it.text()));
      sql = new JdbcTemplate(application.bean(DataSource.class));
      sql.execute("create table effect (message varchar(60), part varchar(10))");
      interpreters = () -> new ProgramInterpreter(application, name, 0, new HashSet<>());
      for (int number = 0; number < PROGRAMS; number++) {
        await()
            .atMost(AWAIT_TIMEOUT)
            .pollDelay(Duration.ZERO)
            .until(() -> unstarted.size() < IN_FLIGHT);
        send(application, name, "p" + number, number >= PROGRAMS - DUPLICATED);
      }
      verify(name);
      System.out.printf("%s: %d calls%n", name, calls.get());
    }
  }

  private void send(TenantApplication application, String name, String id, boolean twice) {
    Program program = Program.random(random);
    programs.put(id, program);
    unstarted.put(id, program);
    new TransactionTemplate(application.bean(PlatformTransactionManager.class))
        .executeWithoutResult(_ -> {
          application.bean(EscrowTemplate.class).send(name + "-programs", id);
          if (twice) {
            sql.update(COPY_ROW, id);
          }
        });
  }

  private void receive(String id) {
    Program program = unstarted.remove(id);
    calls.incrementAndGet();
    sql.update("insert into effect values (?, 'first')", id);
    // Every program locks this ledger first, so the listener's threads cannot deadlock on others.
    sql.update("update ledger set version = version where id = 0");
    interpreters.get().runInListener(id, program == null ? List.of() : program.body());
    sql.update("insert into effect values (?, 'last')", id);
  }

  private void verify(String name) {
    await()
        .atMost(AWAIT_TIMEOUT)
        .untilAsserted(() -> {
          Set<String> effects = Set.copyOf(effects());
          assertThat(programs.entrySet())
              .filteredOn(it -> !effects.contains(it.getKey() + " last"))
              .as("messages without an effect")
              .isEmpty();
        });
    await()
        .atMost(AWAIT_TIMEOUT)
        .untilAsserted(() ->
            assertThat(running.server().get("/api/v1/groups/" + name + "-programs"))
                .contains("\"lag\":0")
                .doesNotContainPattern("\"lag\":[1-9]"));
    assertThat(effects())
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, PROGRAMS)
                .boxed()
                .flatMap(it -> Stream.of("p" + it + " first", "p" + it + " last"))
                .toList());
    await()
        .atMost(AWAIT_TIMEOUT)
        .untilAsserted(() ->
            assertThat(delivered)
                .filteredOn(it -> !it.startsWith(ProgramInterpreter.NOTICE))
                .containsExactlyInAnyOrderElementsOf(
                    sql.queryForList("select id from booking", String.class)));
  }

  private List<String> effects() {
    return sql.queryForList("select message || ' ' || part from effect", String.class);
  }
}
