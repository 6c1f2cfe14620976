package io.escrowmq.samples.bank;

import io.escrowmq.samples.bank.contract.ClientSettings;
import io.escrowmq.samples.bank.contract.Transfer;
import io.escrowmq.samples.bank.debit.CheckObserver;
import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.demo.DemoProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Controls a {@link CrashingDebitInstance}: starts the process, waits until its transfers reach
 * their crash points, and kills it.
 */
record CrashingDebitProcess(DemoProcess program, int transfers) implements AutoCloseable {
  private static final Duration CRASH_POINT_TIMEOUT = Duration.ofMinutes(2);

  static CrashingDebitProcess start(
      ClientSettings settings, String databaseUrl, Path workDir, List<PlannedTransfer> plan)
      throws IOException {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                settings.nameServer(), settings.topic(), settings.group(), settings.instance()));
    plan.forEach(planned -> arguments.add(planned.scenario() + " " + planned.transfer().toLine()));
    DemoProcess demoProcess =
        DemoProcess.start(
            Path.of(System.getProperty("java.home"), "bin", "java"),
            CrashingDebitInstance.class,
            arguments,
            Map.of(CrashingDebitInstance.DATABASE_URL, databaseUrl),
            workDir.resolve(settings.instance() + ".log"));
    return new CrashingDebitProcess(demoProcess, plan.size());
  }

  /**
   * Waits until every transfer of the instance has reached its crash point, then kills the process
   * with SIGKILL.
   *
   * @param checks is notified of the check-backs that the instance answered before it was killed
   */
  void killAtCrashPoints(CheckObserver checks) throws InterruptedException {
    boolean reached =
        program.awaitLines(CrashingDebitInstance.AT_CRASH_POINT, transfers, CRASH_POINT_TIMEOUT);
    program.kill();
    if (!reached) {
      long reachedCount =
          program.lines().stream()
              .filter(line -> line.startsWith(CrashingDebitInstance.AT_CRASH_POINT))
              .count();
      throw new DemoFailure(
          ("The second instance of the debit service did not reach its crash points: %s"
                  + " transfers are missing after %s s. Its last lines:\n  %s")
              .formatted(
                  transfers - reachedCount, CRASH_POINT_TIMEOUT.toSeconds(), program.lastLines()),
          "Read its log, kept at " + program.log() + "; it could not start or could not send.");
    }
    for (String line : program.lines()) {
      if (line.startsWith(CrashingDebitInstance.CHECKED)) {
        String[] words = line.substring(CrashingDebitInstance.CHECKED.length()).split(" ", 2);
        checks.answered(Transfer.fromLine(words[1]), Boolean.parseBoolean(words[0]));
      }
    }
  }

  @Override
  public void close() {
    program.kill();
  }
}
