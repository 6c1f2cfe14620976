package io.escrowmq.programs;

import static io.escrowmq.programs.ProgramInterpreter.NOTICE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.dev.postgres.DevPgBouncer;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spring.TestServer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * In every mode, the delivered messages equal the committed business rows, in commit order for each
 * ordering key, and an event listener's notice follows its booking. The programs write with JDBC,
 * jOOQ and MyBatis. Successive instances vary auto-commit and lazy connections. A JDBC and a JPA
 * instance run random {@link Program}s concurrently, and crash repeatedly. The seed determines the
 * programs and the crash points, but not the interleaving of the threads. {@code -Descrowmq.rounds}
 * sets the number of crashes of each instance.
 */
@ExtendWith(TestServer.class)
final class RandomProgramsIT {

  private static final long SEED = Long.getLong("escrowmq.seed", 1);
  private static final int CRASHES =
      Integer.getInteger("escrowmq.rounds", Boolean.getBoolean("escrowmq.campaign") ? 50 : 3);
  private static final int PROGRAMS_WITHOUT_CRASH = 25;
  private static final int MAX_COMMIT_EVENTS = 120;
  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);

  private static ServerProcess server;

  /** The program of each attempted booking, by booking id. */
  private final Map<String, Program> attempts = new ConcurrentHashMap<>();

  /** The bookings that have published a notice. */
  private final Set<String> notices = ConcurrentHashMap.newKeySet();

  private final Queue<String> delivered = new ConcurrentLinkedQueue<>();
  private final Queue<TenantApplication> instances = new ConcurrentLinkedQueue<>();
  private final AtomicInteger commitsWithRows = new AtomicInteger();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  @BeforeAll
  static void startServer() {
    System.out.println("random programs: replay with -Descrowmq.seed=" + SEED);
    List<String> settings =
        List.of(
            "--escrowmq.transactions.check-first=300ms",
            "--escrowmq.transactions.check-interval=1s",
            "--escrowmq.transactions.check-max=0");

    server =
        ServerProcess.startQuickly(
            ServerProcess.jar(), ServerProcess.newFolder("programs"), settings);
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  @AfterEach
  void stopThreads() {
    threads.shutdownNow();
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox", "half"})
  @Tag("campaign")
  void onPostgres(String mode, TestServer.Running shared) {
    run("postgres_" + mode, mode, shared.postgres()::url);
  }

  /** The short round for CI. */
  @Test
  void directlyOnPostgres(TestServer.Running shared) {
    runDirectly("postgres_direct", shared.postgres().url("postgres_direct"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"prepareThreshold=0", "queryTimeout=60", "reWriteBatchedInserts=true"})
  @Tag("campaign")
  void withAnOptionThatKeepsThePipeline(String option, TestServer.Running shared) {
    runDirectly(nameOf(option), shared.postgres().url(nameOf(option)) + "&" + option);
  }

  @ParameterizedTest
  @ValueSource(strings = {"preferQueryMode=simple", "autosave=always", "autosave=conservative"})
  @Tag("campaign")
  void withAnOptionThatPreventsThePipeline(String option, TestServer.Running shared) {
    run(nameOf(option), "outbox", schema -> shared.postgres().url(schema) + "&" + option);
  }

  private static String nameOf(String option) {
    return option
        .toLowerCase(Locale.ROOT)
        .replaceAll("\\W", "_")
        .substring(0, Math.min(option.length(), 40));
  }

  /** The driver's scheme, and its options. */
  static List<String> mySqlDrivers() {
    return List.of(
        "mariadb:useServerPrepStmts=true",
        "mysql:useServerPrepStmts=false",
        "mysql:useServerPrepStmts=true&cachePrepStmts=true",
        "mysql:useLocalTransactionState=true&useLocalSessionState=true",
        "mysql:rewriteBatchedStatements=true&allowMultiQueries=true");
  }

  private static String withDriver(String url, String driver) {
    String[] parts = driver.split(":", 2);
    String base =
        parts[0].equals("mysql") ? url.replace("sslMode=disable", "sslMode=DISABLED") : url;
    return base.replace("jdbc:mariadb:", "jdbc:" + parts[0] + ":") + "&" + parts[1];
  }

  @ParameterizedTest
  @MethodSource("mySqlDrivers")
  @Tag("mariadb")
  void withADriverOnMariaDb(String driver) {
    try (DevMariaDb database = DevMariaDb.start()) {
      run("a_" + nameOf(driver), "outbox", schema -> withDriver(database.url(schema), driver));
    }
  }

  @ParameterizedTest
  @MethodSource("mySqlDrivers")
  @Tag("mysql")
  void withADriverOnMySql(String driver) {
    onMySql("b_" + nameOf(driver), "outbox", url -> withDriver(url, driver));
  }

  @Test
  @Tag("campaign")
  void directlyBehindPgBouncer(TestServer.Running shared) throws IOException {
    try (DevPgBouncer pooler = pooler(shared, "pooled_direct")) {
      runDirectly("pooled_direct", pooler.url());
    }
  }

  /** Starts a pooler for a new database, because PgBouncer refuses a schema in the URL. */
  static DevPgBouncer pooler(TestServer.Running shared, String database) throws IOException {
    if (DevPgBouncer.program().isEmpty()) {
      System.out.println("left out: the programs behind a pooler need pgbouncer");
      Assumptions.abort("needs pgbouncer");
    }
    sql(shared.bank()).execute("create database " + database);
    return new DevPgBouncer(shared.bank().replaceFirst("/\\w+\\?", "/" + database + "?"), 30);
  }

  @Test
  @Tag("mariadb")
  void directlyOnMariaDb() {
    try (DevMariaDb database = DevMariaDb.start()) {
      runDirectly("mariadb_direct", database.url("mariadb_direct"));
    }
  }

  @Test
  @Tag("mysql")
  void directlyOnMySql() {
    try (DevMySql database = DevMySql.start("--transaction-isolation=READ-COMMITTED")) {
      database.execute("create database mysql_direct");
      runDirectly("mysql_direct", database.adminUrl("mysql_direct"));
    }
  }

  private void runDirectly(String name, String url) {
    run(new TenantApplication.Settings(name, server.nameServer(), "outbox", List.of(url), true));
    System.out.printf("%s: %d commits with their outbox rows%n", name, commitsWithRows.get());
    assertThat(commitsWithRows.get() > 0).isEqualTo(url.contains("postgresql"));
  }

  @ParameterizedTest
  @Tag("mariadb")
  @ValueSource(strings = {"outbox", "half"})
  void onMariaDb(String mode) {
    try (DevMariaDb database = DevMariaDb.start()) {
      run("mariadb_" + mode, mode, database::url);
    }
  }

  @ParameterizedTest
  @Tag("mysql")
  @ValueSource(strings = {"outbox", "half"})
  void onMySql(String mode) {
    onMySql("mysql_" + mode, mode, url -> url);
  }

  private void onMySql(String name, String mode, UnaryOperator<String> withDriver) {
    // At REPEATABLE READ, MySQL keeps a gap lock for an insert that a savepoint has undone. A
    // program's new transaction would wait for its own outer transaction, in any table.
    try (DevMySql database = DevMySql.start("--transaction-isolation=READ-COMMITTED")) {
      run(
          name,
          mode,
          schema -> {
            database.execute("create database " + schema);
            return withDriver.apply(database.adminUrl(schema));
          });
    }
  }

  private void run(String name, String mode, UnaryOperator<String> urlOfSchema) {
    List<String> urls =
        IntStream.range(0, ProgramInterpreter.TENANTS)
            .mapToObj(it -> urlOfSchema.apply(name + it))
            .toList();
    run(new TenantApplication.Settings(name, server.nameServer(), mode, urls, false));
  }

  private void run(TenantApplication.Settings settings) {
    String name = settings.name();
    List<String> urls = settings.tenantUrls();
    urls.forEach(RandomProgramsIT::createTables);
    server.request("POST", "/api/v1/topics", "{\"name\":\"" + name + "\",\"queues\":1}");
    try (EscrowClient client = EscrowClient.at(server.nameServer()).start()) {
      client.listen(
          Listening.to(name, name).byQueue().ordered().concurrency(1),
          it -> delivered.add(it.text()));
      CompletableFuture<?> jpa =
          CompletableFuture.runAsync(() -> runInstances(settings, true), threads);
      TenantApplication survivor = runInstances(settings, false);
      jpa.join();
      awaitDeliveries(name, survivor);
      verify(name, urls);
      verifyNotices();
    } finally {
      instances.forEach(TenantApplication::close);
    }
  }

  /** Runs one instance after another until it crashes, and returns the last one, which survives. */
  private TenantApplication runInstances(TenantApplication.Settings settings, boolean jpa) {
    Random random = new Random(2 * SEED + (jpa ? 1 : 0));
    for (int round = 0; ; round++) {
      boolean lazy = round % 4 >= 2;
      TenantApplication instance = new TenantApplication(settings, jpa, round % 2 == 0, lazy);
      instances.add(instance);
      List<ProgramInterpreter> interpreters =
          IntStream.of(0, 1)
              .mapToObj(it ->
                  new ProgramInterpreter(instance, settings.name(), jpa ? it + 2 : it, notices))
              .toList();
      boolean crashes = round < CRASHES;
      if (crashes) {
        instance.faults().crashAtCommitEvent(random.nextInt(1, MAX_COMMIT_EVENTS));
      }
      List<CompletableFuture<?>> workers = new ArrayList<>();
      for (ProgramInterpreter interpreter : interpreters) {
        String worker = "%s-%s-%s-".formatted(jpa ? "jpa" : "jdbc", round, workers.size());
        Random programs = new Random(random.nextLong());
        IntStream numbers =
            IntStream.range(0, crashes ? 10 * MAX_COMMIT_EVENTS : PROGRAMS_WITHOUT_CRASH)
                .takeWhile(it -> !instance.faults().crashed().isDone());
        workers.add(
            CompletableFuture.runAsync(
                () ->
                    numbers.forEach(
                        it -> runProgram(interpreter, worker + it, Program.random(programs))),
                threads));
      }
      CompletableFuture<?> finished =
          CompletableFuture.allOf(workers.toArray(CompletableFuture<?>[]::new));
      CompletableFuture.anyOf(finished, instance.faults().crashed()).join();
      assertThat(instance.faults().crashed().isDone()).as("crashed").isEqualTo(crashes);
      commitsWithRows.addAndGet(instance.faults().sockets().commitsWithInsert("escrow_outbox"));
      if (!crashes) {
        return instance;
      }
      instance.close();
      instances.remove(instance);
      finished.join();
    }
  }

  private List<String> runProgram(ProgramInterpreter interpreter, String name, Program program) {
    List<String> bookings = interpreter.run(name, program);
    bookings.forEach(id -> attempts.put(id, program));
    return bookings;
  }

  /** Waits until the broker holds nothing, and then for a last booking of each tenant. */
  private void awaitDeliveries(String name, TenantApplication survivor) {
    await()
        .atMost(AWAIT_TIMEOUT)
        .untilAsserted(() ->
            assertThat(server.get("/api/v1/transactions?group=" + name))
                .contains("\"transactions\":[]"));
    ProgramInterpreter interpreter = new ProgramInterpreter(survivor, name, 0, notices);
    List<String> markers = new ArrayList<>();
    for (int tenant = 0; tenant < ProgramInterpreter.TENANTS; tenant++) {
      markers.addAll(runProgram(interpreter, "marker" + tenant, Program.booking(tenant)));
    }
    await("the markers " + markers)
        .atMost(AWAIT_TIMEOUT)
        .until(() -> delivered.containsAll(markers));
  }

  private void verify(String name, List<String> urls) {
    Map<String, String> accounts = new LinkedHashMap<>();
    for (String url : urls) {
      sql(url)
          .queryForList("select id, account from booking order by version")
          .forEach(row -> accounts.put((String) row.get("id"), (String) row.get("account")));
    }
    System.out.printf(
        "%s: %d of %d bookings committed, %d crashes%n",
        name, accounts.size(), attempts.size(), 2 * CRASHES);
    // A release that was in flight at the markers may still follow them.
    await()
        .untilAsserted(() ->
            assertThat(missing(accounts.keySet(), Set.copyOf(delivered)))
                .as("rows without a message")
                .isEmpty());
    List<String> bookings = delivered.stream().filter(it -> !it.startsWith(NOTICE)).toList();
    assertThat(missing(Set.copyOf(bookings), accounts.keySet()))
        .as("messages without a row")
        .isEmpty();
    Map<String, List<String>> received =
        bookings.stream().collect(Collectors.groupingBy(accounts::get));
    accounts.keySet().stream()
        .collect(Collectors.groupingBy(accounts::get))
        .forEach((account, ids) ->
            assertThat(received.get(account))
                .as("the messages of " + account)
                .containsExactlyElementsOf(ids));
    for (String access : List.of("jdbc", "jpa")) {
      long attempted = attempts.keySet().stream().filter(id -> id.startsWith(access)).count();
      assertThat(accounts.keySet().stream().filter(id -> id.startsWith(access)).count())
          .as("committed bookings with " + access)
          .isStrictlyBetween(attempted / 3, attempted);
    }
  }

  /** Spring also delivers an event that a savepoint unknown to Spring has undone. */
  private void verifyNotices() {
    List<String> all = List.copyOf(delivered);
    assertThat(all).filteredOn(it -> it.startsWith(NOTICE)).isNotEmpty().doesNotHaveDuplicates();
    assertThat(notices)
        .filteredOn(id -> all.contains(id) && all.indexOf(NOTICE + id) < all.indexOf(id))
        .as("notices that vanished, or overtook their booking")
        .isEmpty();
  }

  /** Describes the bookings that the second set lacks, those of the shortest programs first. */
  private List<String> missing(Set<String> expected, Set<String> actual) {
    return expected.stream()
        .filter(id -> !actual.contains(id))
        .map(id -> id + " of " + attempts.get(id))
        .sorted(Comparator.comparingInt(String::length))
        .toList();
  }

  static void createTables(String url) {
    sql(url)
        .batchUpdate(
            Booking.DDL,
            "create table ledger (id int primary key, version int)",
            IntStream.range(0, ProgramInterpreter.LEDGERS)
                .mapToObj(id -> "(" + id + ", 0)")
                .collect(Collectors.joining(", ", "insert into ledger values ", "")));
  }

  private static JdbcTemplate sql(String url) {
    return new JdbcTemplate(new DriverManagerDataSource(url));
  }
}
