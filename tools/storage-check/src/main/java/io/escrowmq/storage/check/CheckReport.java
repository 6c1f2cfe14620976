package io.escrowmq.storage.check;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import io.escrowmq.storage.check.CheckResult.Verdict;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The report of a check: prints the main results as they become known, and finally writes a file
 * with the printed text and the details of every test. Thread-safe.
 */
final class CheckReport {

  private static final DateTimeFormatter STAMP =
      DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final PrintWriter out;
  private final PrintWriter err;
  private final UnaryOperator<String> secretMask;
  private final StringBuilder printed = new StringBuilder();
  private final List<Entry> entries = new ArrayList<>();
  private @Nullable Path file;
  private boolean ended;

  private record Entry(String suite, String title, CheckResult result, long nanos) {}

  /**
   * Creates a report. If {@code file} is null, {@code begin} chooses a file name with a timestamp.
   */
  CheckReport(
      PrintWriter out, PrintWriter err, @Nullable Path file, UnaryOperator<String> secretMask) {
    this.out = out;
    this.err = err;
    this.file = file;
    this.secretMask = secretMask;
  }

  /**
   * Creates the file up front, so that a check does not run for an hour and then fail to save its
   * report.
   *
   * @throws CliException if the file cannot be written
   */
  synchronized void begin(Instant now) {
    if (file == null) {
      Path here = Path.of("").toAbsolutePath();
      Path folder = Files.isWritable(here) ? here : Path.of(System.getProperty("java.io.tmpdir"));
      file = folder.resolve("storage-check-" + STAMP.format(now) + ".txt");
    }
    save("The check has not ended.\n");
    String version = CheckReport.class.getPackage().getImplementationVersion();
    print(
        "EscrowMQ %s, storage check, %s",
        Objects.requireNonNullElse(version, "development"), now.truncatedTo(ChronoUnit.SECONDS));
  }

  synchronized void fact(String name, String value) {
    print("  %-11s %s", name, value);
  }

  /** Prints progress, which is not part of the report. */
  void progress(String text) {
    err.println(text);
  }

  synchronized void add(String suite, String title, CheckResult result, long nanos) {
    entries.add(new Entry(suite, title, result, nanos));
  }

  /** Prints a suite's summary line. Call after {@code add} has recorded the suite's results. */
  synchronized void suite(String suite, int planned) {
    List<Entry> own = entries.stream().filter(entry -> entry.suite().equals(suite)).toList();
    if (own.size() == entries.size()) {
      print("");
    }
    print(
        "  %-13s %-36s %6.1f s",
        suite, counts(own, planned), own.stream().mapToLong(Entry::nanos).sum() / 1e9);
  }

  synchronized void rates(List<ThroughputBenchmark.Rate> rates) {
    print("");
    print("Durable writes of %d bytes, per second:", ThroughputBenchmark.BODY_BYTES);
    print("  %-30s %9s %12s %6s", "", "engine", "bare insert", "ratio");
    for (ThroughputBenchmark.Rate rate : rates) {
      print(
          "  %-30s %,9.0f %,12.0f %6.2f  (bare: %s)",
          rate.load(), rate.engine(), rate.bare(), rate.engine() / rate.bare(), rate.bareLoad());
    }
  }

  /**
   * Prints the tests that did not pass and the verdict, and writes the file.
   *
   * @param problems the problems that kept the check from ending as planned
   * @param schema the state in which the schema was left
   * @return true if at least one test passed, and every applicable test did
   */
  synchronized boolean end(CheckRun.Plan plan, int planned, List<String> problems, String schema) {
    failures();
    leftOut();
    print("");
    problems.forEach(problem -> print("%s", problem));
    print("%s", schema);
    boolean passed =
        problems.isEmpty()
            && entries.size() == planned
            && count(entries, Verdict.FAILED) == 0
            && count(entries, Verdict.PASSED) > 0;

    int chosen = plan.suites().size();
    print("Report: %s", String.valueOf(file));
    print(
        "%s: %s%s",
        passed ? "PASSED" : "NOT PASSED",
        counts(entries, planned),
        chosen == plan.offered()
            ? ""
            : "; only " + chosen + " of " + plan.offered() + " suites were chosen");
    ended = true;
    save(printed + details());
    return passed;
  }

  private void failures() {
    Map<String, List<Entry>> reasons = byReason(Verdict.FAILED);
    if (!reasons.isEmpty()) {
      print("");
      print("Failed:");
      reasons.forEach((reason, tests) -> {
        tests.forEach(test -> print("  %s", test.title()));
        print("      -> %s", reason);
      });
    }
  }

  private void leftOut() {
    Map<String, List<Entry>> reasons = byReason(Verdict.LEFT_OUT);
    if (!reasons.isEmpty()) {
      print("");
      print("Left out, because they say nothing about your database:");
      reasons.forEach((reason, tests) -> {
        String suites =
            tests.stream().map(Entry::suite).distinct().collect(Collectors.joining(", "));
        print("  %2d in %s: %s", tests.size(), suites, reason);
      });
    }
  }

  private Map<String, List<Entry>> byReason(Verdict verdict) {
    return entries.stream()
        .filter(is(verdict))
        .collect(
            Collectors.groupingBy(
                entry -> entry.result().reason(), LinkedHashMap::new, Collectors.toList()));
  }

  private static String counts(List<Entry> entries, int planned) {
    Map<String, Long> counts = new LinkedHashMap<>();
    counts.put("FAILED", count(entries, Verdict.FAILED));
    counts.put("left out", count(entries, Verdict.LEFT_OUT));
    counts.put("not run", (long) planned - entries.size());
    StringBuilder text = new StringBuilder(count(entries, Verdict.PASSED) + " passed");
    counts.forEach((word, count) -> text.append(count == 0 ? "" : ", " + count + " " + word));
    return text.toString();
  }

  private static long count(List<Entry> entries, Verdict verdict) {
    return entries.stream().filter(is(verdict)).count();
  }

  private static Predicate<Entry> is(Verdict verdict) {
    return entry -> entry.result().verdict() == verdict;
  }

  private String details() {
    StringBuilder text = new StringBuilder("\nEvery test that was run or left out:\n");
    for (Entry entry : entries) {
      CheckResult result = entry.result();
      text.append(
          String.format(
              Locale.ROOT,
              "%-8s %6.1f s  %s\n",
              result.verdict().name().replace('_', ' '),
              entry.nanos() / 1e9,
              entry.title()));
      text.append(result.reason().indent(19)).append(result.details().indent(19));
    }
    return secretMask.apply(text.toString());
  }

  private void print(String format, Object... values) {
    // Prints nothing after the end of the report, because a test that ignored its interrupt may
    // still deliver a result.
    if (!ended) {
      String line = secretMask.apply(String.format(Locale.ROOT, format, values));
      out.println(line);
      printed.append(line).append('\n');
    }
  }

  private void save(String text) {
    try (OutputStream report =
        OwnerOnlyPermissions.open(
            Objects.requireNonNull(file), StandardOpenOption.TRUNCATE_EXISTING)) {
      report.write(text.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED,
          "the report cannot be written: " + e,
          "Name another file with --report.",
          e);
    }
  }
}
