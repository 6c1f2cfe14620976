package io.escrowmq.rehearsal.load;

import static io.escrowmq.rehearsal.site.Checks.await;

import io.escrowmq.rehearsal.site.RehearsalFailure;
import io.escrowmq.samples.demo.DemoProcess;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** The process of a Spring service. */
public record BankApplication(String name, DemoProcess process) {

  /** Waits until the service has started. */
  public void awaitStart() throws Exception {
    awaitLog("has started", " Started \\w+ in ");
  }

  /** Waits for a line in the log that contains the regular expression, and returns the match. */
  public String awaitLog(String claim, String expression) throws Exception {
    await(
        name + " " + claim,
        () -> {
          boolean alive = process.isAlive();
          boolean found = find(expression).isPresent();
          if (!found && !alive) {
            throw new RehearsalFailure(
                name + " has exited; see " + process.log() + ":\n  " + process.lastLines());
          }
          return found;
        });
    return find(expression).orElseThrow();
  }

  private Optional<String> find(String expression) {
    return Pattern.compile(expression)
        .matcher(String.join("\n", process.lines()))
        .results()
        .map(MatchResult::group)
        .findFirst();
  }

  public void kill() {
    process.kill();
  }
}
