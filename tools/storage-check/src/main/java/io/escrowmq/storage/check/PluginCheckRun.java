package io.escrowmq.storage.check;

import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Runs one check of a plug-in's engine. Each test has its own temporary stores. */
final class PluginCheckRun {

  private final PluginTarget target;
  private final CheckRun.Plan plan;
  private final CheckReport report;
  private final TimeSource time;
  private final CheckSupervisor supervisor;

  PluginCheckRun(PluginTarget target, CheckRun.Plan plan, CheckReport report, TimeSource time) {
    this.target = target;
    this.plan = plan;
    this.report = report;
    this.time = time;
    this.supervisor = new CheckSupervisor(report, plan.limit(), time);
  }

  /** Runs the check and reports it. Returns true if it passed. */
  boolean run() {
    return supervisor.delayingShutdown(() -> {
      try (OutputCapture output = OutputCapture.begin();
          ContractKitRunner kit = new ContractKitRunner()) {
        return run(kit, output);
      }
    });
  }

  private boolean run(ContractKitRunner kit, OutputCapture output) {
    String namePrefix = "mq_check_" + time.nowMs() + "_" + ProcessHandle.current().pid() + "_";
    report.begin(Instant.ofEpochMilli(time.nowMs()));
    report.fact("engine", target.engine().id());
    report.fact("stores", namePrefix + "*");
    ScratchEngine engine = new ScratchEngine(target, namePrefix, supervisor);
    List<ContractKitRunner.Case> cases = kit.cases(plan.suites());
    supervisor.begin("opening a store");
    supervisor.runTests(() -> {
      Set<Mishap> survived = probe(engine);
      report.fact("survives", survived.isEmpty() ? "nothing" : CheckRun.survives(survived));
      for (String suite : plan.suites()) {
        supervisor.runSuite(
            suite,
            cases,
            test -> {
              engine.deleteStores();
              return kit.run(test, engine);
            },
            output);
      }
    });
    String state = cleanUp(engine);
    return report.end(plan, cases.size(), supervisor.problems(), state);
  }

  private static Set<Mishap> probe(ScratchEngine engine) {
    try {
      Path directory = Files.createTempDirectory("storage-check");
      try {
        return engine.probe(directory.resolve("store"));
      } finally {
        try (Stream<Path> files = Files.walk(directory)) {
          for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
            Files.delete(file);
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String cleanUp(ScratchEngine engine) {
    try {
      engine.deleteStores();
      return "No temporary store is left.";
    } catch (RuntimeException e) { // the report must name the leftovers of any plug-in
      supervisor.addProblem("Not cleaned up", e);
      return "Delete these temporary stores: " + String.join(", ", engine.storeNames()) + ".";
    }
  }
}
