package io.escrowmq.storage.check;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.DatabaseProduct;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.sql.DatabaseMetaData;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Runs one check, which starts and ends with an empty schema. The tests run on a separate thread.
 * The caller's thread watches the time limit and JVM shutdown, and cleans up regardless of how the
 * tests ended.
 */
final class CheckRun {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration PROGRESS = Duration.ofSeconds(30);

  /** How long a test may take to end after it was interrupted. */
  private static final Duration GRACE = Duration.ofSeconds(20);

  /** How long JVM shutdown waits for the schema to be emptied. */
  private static final Duration CLEANUP_TIMEOUT = Duration.ofMinutes(10);

  private static final int ROUND_TRIPS = 21;

  private final CheckedSchema schema;
  private final Plan plan;
  private final CheckReport report;
  private final TimeSource time;
  private final List<String> problems = new CopyOnWriteArrayList<>();
  private volatile boolean signalled;
  private volatile String activity = "making the tables";

  /**
   * The plan of a check.
   *
   * @param limit the time after which the tests are stopped
   * @param measure how long each rate is measured
   */
  record Plan(List<String> suites, Duration limit, Duration measure) {}

  CheckRun(CheckedSchema schema, Plan plan, CheckReport report) {
    this.schema = schema;
    this.plan = plan;
    this.report = report;
    this.time = schema.database().time();
  }

  /**
   * Removes the tables that a killed check left, and describes the schema's state.
   *
   * @throws CliException if the schema's contents do not come from a check, or if a check is still
   *     running there
   */
  static String clean(CheckedSchema schema, PrintWriter progress) {
    SortedSet<String> found = schema.everything();
    if (!found.contains(SchemaClaim.TABLE) || !SchemaClaim.isClaim(schema)) {
      SchemaClaim.requireEmpty(schema, found);
      return state(schema);
    }
    progress.println("making sure that no check is running in " + schema);
    try (SchemaClaim claim = SchemaClaim.inherit(schema)) {
      remove(schema, claim, new StoreTables(schema, claim));
    }
    return state(schema);
  }

  /**
   * Runs the check and reports it. Returns true if it passed.
   *
   * @throws CliException if the check cannot start
   */
  boolean run() {
    requireTemporaryFolder();
    CountDownLatch ended = new CountDownLatch(1);
    Thread hook = Thread.ofPlatform().name("check-signal").unstarted(() -> onSignal(ended));
    Runtime.getRuntime().addShutdownHook(hook);
    try (SchemaClaim claim = SchemaClaim.take(schema);
        OutputCapture output = OutputCapture.begin()) {
      return run(claim, output);
    } finally {
      // The hook stays registered: it cannot be removed during shutdown, and from here on it
      // returns immediately.
      ended.countDown();
    }
  }

  private boolean run(SchemaClaim claim, OutputCapture output) {
    StoreTables tables;
    ContractKitRunner kit;
    List<ContractKitRunner.Case> cases;
    try {
      report.begin(Instant.ofEpochMilli(time.nowMs()));
      describe();
      tables = new StoreTables(schema, claim);
      kit = new ContractKitRunner();
      cases = kit.cases(plan.suites());
    } catch (RuntimeException e) {
      claim.release();
      throw e;
    }
    CheckedStorageProvider stores = new CheckedStorageProvider(tables, schema.database().target());
    Thread tests =
        Thread.ofPlatform()
            .daemon()
            .name("check-tests")
            .uncaughtExceptionHandler((_, failure) -> onUncaughtFailure(failure, stores))
            .start(() -> {
              try (kit) {
                work(kit, cases, tables, stores, output);
              }
            });
    watch(tests, stores);
    String state = cleanUp(claim, tables, stores);
    int planned = cases.size() + (plan.suites().contains(SuiteNames.RATES) ? 1 : 0);
    return report.end(plan, planned, problems, state);
  }

  private static void requireTemporaryFolder() {
    try {
      Files.delete(Files.createTempDirectory("storage-check"));
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED,
          "the tests need a temporary folder: " + e,
          "Specify a folder that this account can write to:"
              + " MQ_JAVA_OPTS=-Djava.io.tmpdir=DIR.",
          e);
    }
  }

  private void describe() {
    CheckSqlSession session = schema.database();
    CheckTarget target = session.target();
    report.fact(
        "database",
        session.run(
            "report its product and version", handle -> DatabaseProduct.of(handle).description()));
    report.fact("dialect", session.dialect());
    report.fact("URL", target.toString());
    if (!target.shownSettings().isEmpty()) {
      report.fact("settings", target.shownSettings());
    }
    String driver =
        session.run(
            "name its driver",
            handle -> {
              DatabaseMetaData about = handle.getConnection().getMetaData();
              return about.getDriverName() + " " + about.getDriverVersion();
            });
    report.fact(
        "client",
        "%s, Java %s, %s processors"
            .formatted(driver, Runtime.version(), Runtime.getRuntime().availableProcessors()));
    long[] trips = new long[ROUND_TRIPS];
    for (int i = 0; i < trips.length; i++) {
      long began = time.nanos();
      session.execute("select 1");
      trips[i] = time.nanos() - began;
    }
    Arrays.sort(trips);
    report.fact("round trip", String.format(Locale.ROOT, "%.2f ms", trips[ROUND_TRIPS / 2] / 1e6));
  }

  private void work(
      ContractKitRunner kit,
      List<ContractKitRunner.Case> cases,
      StoreTables tables,
      CheckedStorageProvider stores,
      OutputCapture output) {
    report.fact("survives", survives(tables.make()));
    for (String suite : plan.suites()) {
      if (suite.equals(SuiteNames.RATES)) {
        measure(tables, stores, output, !cases.isEmpty());
        continue;
      }
      List<ContractKitRunner.Case> own =
          cases.stream().filter(test -> test.suite().equals(suite)).toList();
      for (ContractKitRunner.Case test : own) {
        activity =
            "test %s of %s, %s".formatted(cases.indexOf(test) + 1, cases.size(), test.title());
        long began = time.nanos();
        CheckResult result = kit.run(test, tables, stores);
        requireRunning(stores);
        report.add(suite, test.title(), result.withNotes(output.take()), time.nanos() - began);
      }
      report.suite(suite, own.size());
    }
  }

  private void measure(
      StoreTables tables, CheckedStorageProvider stores, OutputCapture output, boolean used) {
    activity = "measuring rates";
    long began = time.nanos();
    if (used) {
      // Recreates the tables, because the dead rows that the tests left would slow down the engine.
      stores.closeAll();
      Set<Mishap> _ = tables.make();
    }
    tables.empty();
    List<ThroughputBenchmark.Rate> rates = List.of();
    CheckResult result = CheckResult.PASSED;
    try {
      rates = new ThroughputBenchmark(schema.database(), stores, plan.measure()).measure();
    } catch (CliException | StorageException | CompletionException | IllegalStateException e) {
      result = CheckResult.failed(e);
    }
    requireRunning(stores);
    String title = SuiteNames.RATES + ": what is acknowledged under load is stored";
    report.add(SuiteNames.RATES, title, result.withNotes(output.take()), time.nanos() - began);
    report.suite(SuiteNames.RATES, 1);
    if (!rates.isEmpty()) {
      report.rates(rates);
    }
  }

  /**
   * Throws if the check was stopped, so that an interrupted test is recorded as neither passed nor
   * failed. Ctrl-C also ends a test's child process, so the test may end before the watching thread
   * has noticed the signal.
   */
  private void requireRunning(CheckedStorageProvider stores) {
    if (signalled) {
      stores.stop();
    }
    stores.requireRunning();
  }

  private static String survives(Set<Mishap> mishaps) {
    return mishaps.stream()
        .sorted()
        .map(mishap ->
            switch (mishap) {
              case SERVER_KILL -> "a kill of the server";
              case POWER_CUT -> "a power cut";
              case NODE_LOSS -> "the loss of a machine";
            })
        .collect(Collectors.joining(", ", "", " (as far as the database tells)"));
  }

  private void onUncaughtFailure(Throwable failure, CheckedStorageProvider stores) {
    if (!stores.isStopped()) {
      problems.add(
          "Stopped at "
              + activity
              + ": "
              + (failure instanceof CliException known
                  ? explained(known)
                  : CheckResult.failed(failure).details()));
    }
  }

  private static String explained(CliException failure) {
    return failure.getMessage() + "\n    " + failure.hint();
  }

  /**
   * Waits for the tests to end. At the time limit or on a signal, interrupts the tests and waits at
   * most {@code GRACE} longer.
   */
  private void watch(Thread tests, CheckedStorageProvider stores) {
    if (awaitTests(tests) && !stores.isStopped()) {
      return;
    }
    stores.stop();
    problems.add(
        signalled
            ? "Interrupted at " + activity + "."
            : "The time was up at "
                + activity
                + ".\n    Give more with --time-limit, or run fewer suites with --only.");
    report.progress("stopping, and removing the tables of the check");
    tests.interrupt();
    if (!hasEnded(tests, GRACE)) {
      report.progress("the test does not stop; removing its tables anyway");
    }
  }

  /** Waits for the tests and shows progress. Returns false as soon as the tests must be stopped. */
  private boolean awaitTests(Thread tests) {
    long began = time.nanos();
    Duration next = PROGRESS;
    while (!hasEnded(tests, POLL_INTERVAL)) {
      Duration passed = Duration.ofNanos(time.nanos() - began);
      if (signalled || passed.compareTo(plan.limit()) > 0) {
        return false;
      }
      if (passed.compareTo(next) > 0) {
        next = passed.plus(PROGRESS);
        report.progress(
            String.format(
                Locale.ROOT,
                "  ... %d:%02d, %s",
                passed.toMinutes(),
                passed.toSecondsPart(),
                activity));
      }
    }
    return true;
  }

  private boolean hasEnded(Thread tests, Duration timeout) {
    try {
      return tests.join(timeout);
    } catch (InterruptedException _) {
      // Treated as a request to stop. The interrupt flag stays clear, because the schema must still
      // be emptied.
      signalled = true;
      return false;
    }
  }

  private void onSignal(CountDownLatch ended) {
    signalled = true;
    try {
      boolean _ = ended.await(CLEANUP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private String cleanUp(SchemaClaim claim, StoreTables tables, CheckedStorageProvider stores) {
    try {
      stores.closeAll();
      remove(schema, claim, tables);
      return state(schema);
    } catch (CliException e) {
      problems.add("Not cleaned up: " + explained(e));
      return e.exitCode() == ExitCode.CONFLICT
          ? "Left in " + schema + ": objects that now belong to a server or to another check."
          : "Tables are left in " + schema + ": run this command once with --clean.";
    }
  }

  private static void remove(CheckedSchema schema, SchemaClaim claim, StoreTables tables) {
    claim.require();
    schema.database().execute("drop table if exists " + ThroughputBenchmark.TABLE);
    if (tables.belongToServer()) {
      claim.release();
      throw tables.takenByServer();
    }
    tables.remove();
    claim.release();
  }

  private static String state(CheckedSchema schema) {
    SortedSet<String> left = schema.everything();
    return left.isEmpty()
        ? "Nothing is left in " + schema + "."
        : "Left in "
            + schema
            + ", because the check did not create it: "
            + CheckedSchema.abbreviated(left)
            + ".";
  }
}
