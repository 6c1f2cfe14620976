package io.escrowmq.spi.protocol.testkit;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/**
 * Runs one test class in a JVM of its own; exit code 0 if there were tests and all passed.
 * Arguments: the class, and names of suites to leave out.
 */
final class KitRun {

  /** A lower bound for the number of tests that the kit runs for one protocol. */
  private static final int AT_LEAST = 25;

  private KitRun() {}

  public static void main(String[] arguments) {
    Set<String> leftOut = Set.copyOf(List.of(arguments).subList(1, arguments.length));
    PostDiscoveryFilter suites =
        descriptor -> FilterResult.includedIf(!leftOut.contains(descriptor.getDisplayName()));
    LauncherDiscoveryRequest request =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(selectClass(arguments[0]))
            .filters(suites)
            .build();
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create().execute(request, listener);
    TestExecutionSummary summary = listener.getSummary();
    PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
    summary.printTo(out);
    summary.printFailuresTo(out);
    boolean passed =
        summary.getTestsSucceededCount() >= AT_LEAST && summary.getTotalFailureCount() == 0;
    System.exit(passed ? 0 : 1);
  }
}
