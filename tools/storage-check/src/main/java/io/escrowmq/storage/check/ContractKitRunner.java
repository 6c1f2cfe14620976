package io.escrowmq.storage.check;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.storage.check.CheckResult.Verdict;
import io.escrowmq.storage.check.CheckedEngine.StoreSlot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the tests of the contract kit one at a time, each on empty tables. Not thread-safe. */
final class ContractKitRunner implements AutoCloseable {

  /**
   * The name of the crash suite. Its tests kill a child process that writes to the test's second
   * store, so only that store is placed in the checked schema.
   */
  private static final String CRASH = "Crash";

  /**
   * The tests that do not apply to an operator's database, by method name, with the reason. The
   * other inapplicable tests skip themselves through {@link CheckedEngine}.
   */
  private static final Map<String, String> LEFT_OUT =
      Map.of(
          "nothingIsClaimedThatNoSuiteProves",
          "expects a database on a single machine",
          "whatForgetsEverythingClaimsNothing",
          "about engines that keep nothing");

  /**
   * System properties that reduce the tests' numbers of queues and steps, because on a database
   * each step takes several round trips.
   */
  private static final Map<String, String> SIZES =
      Map.of(
          "escrowmq.kit.queues", "10000",
          "escrowmq.kit.copy.queues", "2000",
          "escrowmq.model.steps", "600");

  private final LauncherSession session = LauncherFactory.openSession();

  /** A test method of a suite. */
  record Case(String suite, String method, UniqueId id) {

    /** Returns the test's name as a sentence: {@code Hold: a repeated hold changes nothing}. */
    String title() {
      return suite + ": " + method.replaceAll("(?=[A-Z])", " ").toLowerCase(Locale.ROOT);
    }
  }

  ContractKitRunner() {
    SIZES.forEach(System.getProperties()::putIfAbsent);
  }

  /** Returns the tests of these suites, sorted by suite. */
  List<Case> cases(List<String> suites) {
    TestPlan plan =
        session
            .getLauncher()
            .discover(request(DiscoverySelectors.selectClass(CheckedContract.class)));
    List<Case> cases = new ArrayList<>();
    for (TestIdentifier root : plan.getRoots()) {
      for (TestIdentifier test : plan.getDescendants(root)) {
        String suite = plan.getParent(test).orElseThrow().getDisplayName();
        if (test.getSource().orElse(null) instanceof MethodSource source
            && suites.contains(suite)) {
          cases.add(new Case(suite, source.getMethodName(), test.getUniqueIdObject()));
        }
      }
    }
    cases.sort(Comparator.comparing(Case::suite).thenComparing(Case::method));
    return cases;
  }

  /**
   * Runs a test. A test with two stores runs twice, so that each store is in the checked schema
   * once.
   *
   * @throws CliException if the tables cannot be emptied
   */
  CheckResult run(Case test, StoreTables tables, CheckedStorageProvider stores) {
    String reason = LEFT_OUT.get(test.method());
    if (reason != null) {
      return CheckResult.leftOut(reason);
    }
    boolean kills = test.suite().equals(CRASH);
    Map<String, String> options = stores.target().forTests(kills);
    for (StoreSlot storeSlot : kills ? List.of(StoreSlot.SECOND) : List.of(StoreSlot.values())) {
      stores.closeAll();
      tables.empty();
      CheckedEngine engine = new CheckedEngine(stores, storeSlot, options);
      CheckResult result = execute(test, engine);
      if (result.verdict() != Verdict.PASSED) {
        return result.withNotes(
            engine.used(StoreSlot.SECOND)
                ? "in the checked schema: the " + storeSlot + " store\n"
                : "");
      }
      if (!engine.used(storeSlot)) {
        return CheckResult.failed(new IllegalStateException("the test did not use the database"));
      }
      if (!engine.used(StoreSlot.SECOND)) {
        break;
      }
    }
    return CheckResult.PASSED;
  }

  /** Runs a test once, on an engine that provides any number of empty stores. */
  CheckResult run(Case test, EngineUnderTest engine) {
    String reason = LEFT_OUT.get(test.method());
    return reason == null ? execute(test, engine) : CheckResult.leftOut(reason);
  }

  private CheckResult execute(Case test, EngineUnderTest engine) {
    CheckedContract.use(session, engine);
    List<CheckResult> results = new ArrayList<>();
    TestExecutionListener listener =
        new TestExecutionListener() {
          @Override
          public void executionFinished(TestIdentifier ended, TestExecutionResult result) {
            Throwable why = result.getThrowable().orElse(null);
            if (why != null) {
              boolean aborted = result.getStatus() == TestExecutionResult.Status.ABORTED;
              results.add(
                  aborted
                      ? CheckResult.leftOut(String.valueOf(why.getMessage()))
                      : CheckResult.failed(why));
            } else if (ended.isTest()) {
              results.add(CheckResult.PASSED);
            }
          }
        };
    session.getLauncher().execute(request(DiscoverySelectors.selectUniqueId(test.id())), listener);
    return Stream.of(Verdict.FAILED, Verdict.LEFT_OUT, Verdict.PASSED)
        .flatMap(worst -> results.stream().filter(checkResult -> checkResult.verdict() == worst))
        .findFirst()
        .orElseGet(
            () -> CheckResult.failed(new IllegalStateException("JUnit did not run the test")));
  }

  private static LauncherDiscoveryRequest request(DiscoverySelector selector) {
    return LauncherDiscoveryRequestBuilder.request()
        .selectors(selector)
        // External configuration must not make tests run in parallel on the same tables.
        .enableImplicitConfigurationParameters(false)
        .configurationParameter("junit.jupiter.execution.timeout.default", "15 m")
        .build();
  }

  @Override
  public void close() {
    session.close();
  }
}
