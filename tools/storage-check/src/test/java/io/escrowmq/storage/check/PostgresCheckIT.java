package io.escrowmq.storage.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.node.EscrowNode;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.settings.CommandSettingsBinder;
import io.escrowmq.server.settings.NodeSettingsFactory;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.check.CheckResult.Verdict;
import io.escrowmq.tx.ServerSecret;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks on PostgreSQL, by a role that owns one schema and has no other right. */
final class PostgresCheckIT {

  private static final String PASSWORD = "correct-horse-battery";

  @TempDir private static Path directory;
  private static DevPostgres postgres;
  private static String administrator;
  private static int schemas;

  private final String schema = "checked_" + schemas++;
  private final Path report = directory.resolve(schema + ".txt");

  @BeforeAll
  static void start() throws IOException {
    postgres = DevPostgres.start();
    administrator = postgres.url("public");
    administer("create role dba login password '" + PASSWORD + "'");
    administer("revoke all on schema public from public");
    administer("revoke temporary on database postgres from public");
    Files.writeString(directory.resolve("password"), PASSWORD + "\n");
  }

  @AfterAll
  static void stop() {
    postgres.close();
  }

  @BeforeEach
  void createSchema() {
    administer("create schema " + schema + " authorization dba");
  }

  @Test
  void whatPassedWhatWasLeftOutAndTheRatesAreReported() throws IOException {
    Run run = check("--only", "Survival,TornWrite,Rates", "--measure", "60ms");

    assertThat(run.code()).as("%s", run).isZero();
    assertThat(run.out())
        .containsPattern("database +PostgreSQL \\d+")
        .containsPattern("dialect +postgresql\n")
        .containsPattern("TornWrite +0 passed, 4 left out")
        .contains("4 in TornWrite: about an engine's own files")
        .containsPattern("messages, one at a time +[1-9][\\d,]* +[1-9][\\d,]* +\\d")
        .containsPattern("\nPASSED: \\d+ passed, 6 left out; only 3 of \\d+ suites");
    assertThat(Files.readString(report))
        .startsWith(run.out())
        .containsPattern("LEFT OUT .* TornWrite: a torn tail is cut");
    assertThat(tables()).isEmpty();
  }

  @Test
  @Tag("campaign")
  void theTablesOfThePlainDialectAreEmptiedAndRemovedToo() {
    Run run = check("--only", "Trim", "--set", "storage.jdbc.dialect=postgresql-plain");

    assertThat(run.code()).as("%s", run).isZero();
    assertThat(run.out()).containsPattern("dialect +postgresql-plain");
    assertThat(tables()).isEmpty();
  }

  /** The database refuses one kind of write, as one would that lacks a feature. */
  @Test
  @Tag("campaign")
  void whatTheDatabaseFailsIsShownWithItsReason() throws IOException {
    Run run =
        meanwhile(
            "survives",
            () ->
                administer(
                    "alter table " + schema + ".mq_message add constraint never check (false)"),
            "--only",
            "Trim");

    assertThat(run.code()).isEqualTo(ExitCode.FAILED);
    assertThat(run.out())
        .containsPattern("Failed:\n(  Trim: .*\n)+ .*violates check constraint \"never\"")
        .containsPattern("NOT PASSED: \\d+ passed, \\d+ FAILED");
    assertThat(Files.readString(report)).contains("Caused by: org.postgresql.util.PSQLException");
    assertThat(tables()).isEmpty();
  }

  /** A database that fails only as the target of a copy. */
  @Test
  @Tag("campaign")
  void aTestWithTwoStoresHasEachOfThemInTheDatabase() {
    CheckTarget target = CheckTarget.of(url(), List.of());
    try (CheckSqlSession checkSqlSession = CheckSqlSession.connect(target, TimeSource.system());
        SchemaClaim claim = SchemaClaim.take(CheckedSchema.find(checkSqlSession));
        ContractKitRunner contractKitRunner = new ContractKitRunner()) {
      StoreTables tables = new StoreTables(CheckedSchema.find(checkSqlSession), claim);
      CheckedStorageProvider stores = new CheckedStorageProvider(tables, target, () -> {});
      tables.make();
      ContractKitRunner.Case test =
          contractKitRunner.cases(List.of("Copy")).stream()
              .filter(found -> found.method().equals("restoredMessagesAreFound"))
              .findFirst()
              .orElseThrow();
      assertThat(contractKitRunner.run(test, tables, stores)).isEqualTo(CheckResult.PASSED);

      // Makes the database drop index keys while the store is marked as the target of a copy.
      administer(
          ("create function %1$s.lose() returns trigger language plpgsql as $$ begin if exists (select"
                  + " from %1$s.mq_row where table_name = 'storage-copy') then return null; end if;"
                  + " return new; end $$; create trigger lose before insert on %1$s.mq_message_key"
                  + " for each row execute function %1$s.lose()")
              .formatted(schema));
      CheckResult result = contractKitRunner.run(test, tables, stores);
      assertThat(result.verdict()).isEqualTo(Verdict.FAILED);
      assertThat(result.details()).contains("the SECOND store");
    }
  }

  @Test
  void noKilledProcessHasThePasswordAmongItsArguments() throws IOException {
    CompletableFuture<Run> checking = CompletableFuture.supplyAsync(() -> check("--only", "Crash"));
    Set<String> seen = new TreeSet<>();
    await()
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(50))
        .until(() -> {
          ProcessHandle.current().children().map(PostgresCheckIT::arguments).forEach(seen::add);
          return checking.isDone();
        });

    assertThat(checking.join().out()).containsPattern("Crash +2 passed");
    assertThat(seen).anyMatch(line -> line.contains("CrashChild"));
    assertThat(seen + Files.readString(report) + checking.join()).doesNotContain(PASSWORD);
  }

  /** Java knows only the beginning of a long command line. */
  private static String arguments(ProcessHandle process) {
    try {
      return Files.readString(Path.of("/proc", Long.toString(process.pid()), "cmdline"));
    } catch (IOException gone) {
      return process.info().commandLine().orElse("");
    }
  }

  @Test
  @Tag("campaign")
  void whenTheTimeIsUpTheRestIsNotRun() {
    Run run = check("--time-limit", "1ms");

    assertThat(run.code()).isEqualTo(ExitCode.FAILED);
    assertThat(run.out())
        .contains("The time was up")
        .containsPattern("NOT PASSED: .* \\d{3} not run");
    assertThat(tables()).isEmpty();
  }

  @Test
  void aSchemaThatIsNotEmptyIsLeftAsItIs() {
    // The role has no right to this table.
    administer("create table " + schema + ".mq_check (id int primary key)");

    for (Run run : List.of(check(), check("--clean"))) {
      assertThat(run.code()).as("%s", run).isEqualTo(ExitCode.CONFLICT);
      assertThat(run.err()).contains(schema + " is not empty: it has mq_check");
    }
    assertThat(tables()).containsExactly("mq_check");
    assertThat(report).doesNotExist();
  }

  @Test
  void aSchemaThatCannotBeUsedIsRefusedWithWhatToDo() {
    administer("alter schema " + schema + " owner to postgres");
    assertRefused(check(), ExitCode.NO_PERMISSION, "may not use", "alter schema " + schema);
    administer("grant usage on schema " + schema + " to dba");
    assertRefused(check(), ExitCode.NO_PERMISSION, "permission denied", "alter schema");
    administer("drop schema " + schema);
    assertRefused(check(), ExitCode.NOT_FOUND, "does not exist", "create schema " + schema);
    Run noDatabase = Run.of(List.of("--url", url().replace("/postgres?", "/none?")));
    assertRefused(noDatabase, ExitCode.NOT_FOUND, "cannot connect", "Create the database");
  }

  private static void assertRefused(Run run, int code, String cause, String remedy) {
    assertThat(run.code()).as("%s", run).isEqualTo(code);
    assertThat(run.err()).contains(cause, remedy).doesNotContain(PASSWORD);
  }

  @Test
  @Tag("campaign")
  void aSecondCheckAndAServerAreKeptOut() {
    Run run =
        meanwhile(
            "survives",
            () -> {
              assertRefused(check(), ExitCode.CONFLICT, "taken by another check", "--clean");
              assertRefused(check("--clean"), ExitCode.CONFLICT, "a check is running", "Ctrl-C");
              assertThatThrownBy(this::server)
                  .isInstanceOf(NodeStartException.class)
                  .hasMessageContaining("the test data of a storage check");
              administer("create table " + schema + ".accounts (id int primary key)");
            },
            "--only",
            "Survival");

    assertThat(run.code()).as("%s", run).isZero();
    assertThat(run.out()).contains("because the check did not create it: accounts");
    assertThat(tables()).containsExactly("accounts");
  }

  @Test
  @Tag("campaign")
  void aServerThatGotInKeepsItsData() {
    Run run =
        meanwhile(
            "survives",
            () -> {
              administer("delete from " + schema + ".mq_row");
              server().close();
            },
            "--only",
            "Trim");

    assertThat(run.code()).isEqualTo(ExitCode.FAILED);
    assertThat(run.out()).contains("a server was started on the schema " + schema);
    assertThat(query("select table_name from " + schema + ".mq_row")).contains(ServerSecret.TABLE);
    assertThat(tables()).contains("mq_message").doesNotContain(SchemaClaim.TABLE);
  }

  @Test
  @Tag("campaign")
  void whatAKilledCheckLeftIsRemoved() {
    try (CheckSqlSession checkSqlSession =
            CheckSqlSession.connect(CheckTarget.of(url(), List.of()), TimeSource.system());
        SchemaClaim claim = SchemaClaim.take(CheckedSchema.find(checkSqlSession))) {
      new StoreTables(CheckedSchema.find(checkSqlSession), claim).make();
    }
    assertThat(tables()).contains(SchemaClaim.TABLE, "mq_message");

    Run run = check("--clean");
    assertThat(run.code()).as("%s", run).isZero();
    assertThat(tables()).isEmpty();
  }

  private EscrowNode server() {
    String url = url();
    return EscrowNode.start(
        NodeSettingsFactory.from(
            CommandSettingsBinder.bind(
                Map.of(
                    "escrowmq.data-dir",
                    directory.resolve(schema).toString(),
                    "escrowmq.storage.type",
                    "jdbc",
                    "escrowmq.storage.jdbc.url",
                    url))));
  }

  /** Runs a check. Once the check has printed the words, pauses it and runs the action. */
  private Run meanwhile(String words, Runnable action, String... options) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    StringWriter out =
        new StringWriter() {
          @Override
          public void flush() {
            if (!done.isDone() && toString().contains(words)) {
              try {
                action.run();
                done.complete(null);
              } catch (AssertionError | RuntimeException e) {
                done.completeExceptionally(e);
              }
            }
          }
        };
    Run run = Run.of(out, arguments(options));
    assertThat(done).as("%s", run).isDone();
    done.join();
    return run;
  }

  private Run check(String... options) {
    return Run.of(arguments(options));
  }

  private List<String> arguments(String... options) {
    List<String> all = new ArrayList<>(List.of(options));
    all.addAll(List.of("--url", url(), "--report", report.toString()));
    all.addAll(
        List.of("--user", "dba", "--password-file", directory.resolve("password").toString()));
    return all;
  }

  private String url() {
    return administrator.replaceFirst(
        "\\?.*", "?user=dba&password=" + PASSWORD + "&currentSchema=" + schema);
  }

  private List<String> tables() {
    return query(
        "select relname from pg_class where relkind <> 'i' and relnamespace = '"
            + schema
            + "'::regnamespace");
  }

  private static List<String> query(String sql) {
    try (Handle handle = Jdbi.open(administrator)) {
      return handle.select(sql).mapTo(String.class).list();
    }
  }

  private static void administer(String sql) {
    try (Handle handle = Jdbi.open(administrator)) {
      handle.execute(sql);
    }
  }

  @Test
  @Tag("campaign")
  void theWholeCheckPasses() {
    Run run = check();
    assertThat(run.code()).as("%s", run).isZero();
    assertThat(tables()).isEmpty();
  }
}
