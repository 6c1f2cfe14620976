package io.escrowmq.storage.check;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.DatabaseProduct;
import java.io.PrintWriter;
import java.sql.DatabaseMetaData;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/** Runs one check of the jdbc engine, which starts and ends with an empty schema. */
final class CheckRun {

  private static final int ROUND_TRIPS = 21;

  private final CheckedSchema schema;
  private final Plan plan;
  private final CheckReport report;
  private final TimeSource time;
  private final CheckSupervisor supervisor;

  /**
   * The plan of a check.
   *
   * @param offered the number of suites that exist for the engine
   * @param limit the time after which the tests are stopped
   * @param measure how long each rate is measured
   */
  record Plan(List<String> suites, int offered, Duration limit, Duration measure) {}

  CheckRun(CheckedSchema schema, Plan plan, CheckReport report) {
    this.schema = schema;
    this.plan = plan;
    this.report = report;
    this.time = schema.database().time();
    this.supervisor = new CheckSupervisor(report, plan.limit(), time);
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
    return supervisor.delayingShutdown(() -> {
      try (SchemaClaim claim = SchemaClaim.take(schema);
          OutputCapture output = OutputCapture.begin()) {
        return run(claim, output);
      }
    });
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
    CheckedStorageProvider stores =
        new CheckedStorageProvider(tables, schema.database().target(), supervisor::requireRunning);
    supervisor.runTests(() -> {
      try (kit) {
        work(kit, cases, tables, stores, output);
      }
    });
    String state = cleanUp(claim, tables, stores);
    int planned = cases.size() + (plan.suites().contains(SuiteNames.RATES) ? 1 : 0);
    return report.end(plan, planned, supervisor.problems(), state);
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
      } else {
        supervisor.runSuite(suite, cases, test -> kit.run(test, tables, stores), output);
      }
    }
  }

  private void measure(
      StoreTables tables, CheckedStorageProvider stores, OutputCapture output, boolean used) {
    supervisor.begin("measuring rates");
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
    supervisor.requireRunning();
    String title = SuiteNames.RATES + ": what is acknowledged under load is stored";
    report.add(SuiteNames.RATES, title, result.withNotes(output.take()), time.nanos() - began);
    report.suite(SuiteNames.RATES, 1);
    if (!rates.isEmpty()) {
      report.rates(rates);
    }
  }

  static String survives(Set<Mishap> mishaps) {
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

  private String cleanUp(SchemaClaim claim, StoreTables tables, CheckedStorageProvider stores) {
    try {
      stores.closeAll();
      remove(schema, claim, tables);
      return state(schema);
    } catch (CliException e) {
      supervisor.addProblem("Not cleaned up", e);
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
