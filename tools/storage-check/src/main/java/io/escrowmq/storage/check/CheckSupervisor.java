package io.escrowmq.storage.check;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.node.plugin.PluginException;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Runs the tests of a check on a separate thread. The caller's thread watches the time limit and
 * JVM shutdown, so that it can clean up regardless of how the tests ended. Thread-safe.
 */
final class CheckSupervisor {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration PROGRESS = Duration.ofSeconds(30);

  /** How long a test may take to end after it was interrupted. */
  private static final Duration GRACE = Duration.ofSeconds(20);

  /** How long JVM shutdown waits for the schema to be emptied. */
  private static final Duration CLEANUP_TIMEOUT = Duration.ofMinutes(10);

  private final CheckReport report;
  private final Duration limit;
  private final TimeSource time;
  private final List<String> problems = new CopyOnWriteArrayList<>();
  private volatile boolean signalled;
  private volatile boolean stopped;
  private volatile String activity = "making the tables";

  CheckSupervisor(CheckReport report, Duration limit, TimeSource time) {
    this.report = report;
    this.limit = limit;
    this.time = time;
  }

  /** Runs a whole check. On a signal, the JVM exits only after the check has cleaned up. */
  boolean delayingShutdown(BooleanSupplier check) {
    requireTemporaryFolder();
    CountDownLatch ended = new CountDownLatch(1);
    Thread hook = Thread.ofPlatform().name("check-signal").unstarted(() -> onSignal(ended));
    Runtime.getRuntime().addShutdownHook(hook);
    try {
      return check.getAsBoolean();
    } finally {
      // The hook stays registered: it cannot be removed during shutdown, and from here on it
      // returns immediately.
      ended.countDown();
    }
  }

  /** Returns when the tests have ended or were stopped. */
  void runTests(Runnable tests) {
    watch(
        Thread.ofPlatform()
            .daemon()
            .name("check-tests")
            .uncaughtExceptionHandler((_, failure) -> onUncaughtFailure(failure))
            .start(tests));
  }

  /** Runs and reports those of all planned cases that belong to the suite. */
  void runSuite(
      String suite,
      List<ContractKitRunner.Case> cases,
      Function<ContractKitRunner.Case, CheckResult> runner,
      OutputCapture output) {
    List<ContractKitRunner.Case> own =
        cases.stream().filter(test -> test.suite().equals(suite)).toList();
    for (ContractKitRunner.Case test : own) {
      begin("test %s of %s, %s".formatted(cases.indexOf(test) + 1, cases.size(), test.title()));
      long began = time.nanos();
      CheckResult result = runner.apply(test);
      requireRunning();
      report.add(suite, test.title(), result.withNotes(output.take()), time.nanos() - began);
    }
    report.suite(suite, own.size());
  }

  /** Names the current step, for progress and error messages. */
  void begin(String step) {
    activity = step;
  }

  /**
   * Throws if the check was stopped, so that an interrupted test is recorded as neither passed nor
   * failed. Ctrl-C also ends a test's child process, so the test may end before the watching thread
   * has noticed the signal.
   */
  void requireRunning() {
    if (signalled) {
      stopped = true;
    }
    if (stopped) {
      throw new CancellationException("the check was stopped");
    }
  }

  /** Records a failure that keeps the check from passing. */
  void addProblem(String summary, Throwable failure) {
    String explanation =
        switch (failure) {
          case CliException e -> e.getMessage() + "\n    " + e.hint();
          case StorageException e -> e.getMessage() + "\n    " + e.remedy();
          case PluginException e -> e.getMessage() + "\n    " + e.remedy();
          default -> CheckResult.failed(failure).details();
        };
    problems.add(summary + ": " + explanation);
  }

  List<String> problems() {
    return List.copyOf(problems);
  }

  private void onUncaughtFailure(Throwable failure) {
    if (!stopped) {
      addProblem("Stopped at " + activity, failure);
    }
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

  /**
   * Waits for the tests to end. At the time limit or on a signal, interrupts the tests and waits at
   * most {@code GRACE} longer.
   */
  private void watch(Thread tests) {
    if (awaitTests(tests) && !stopped) {
      return;
    }
    stopped = true;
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
      if (signalled || passed.compareTo(limit) > 0) {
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
}
