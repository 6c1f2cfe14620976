package io.escrowmq.simulation;

import io.escrowmq.simulation.model.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A failed scenario.
 *
 * @param step the index of the failed step; the number of steps if the final recovery has failed
 */
record Failure(Scenario scenario, int step, Throwable cause) {

  /** Returns a text that is equal for all failures of the same check or statement. */
  String check() {
    return cause instanceof Violation violation
        ? violation.check()
        : cause.getClass().getSimpleName()
            + " at "
            + Stream.of(cause.getStackTrace())
                .filter(it -> it.getClassName().startsWith(Failure.class.getPackageName()))
                .limit(2)
                .toList();
  }

  /** Returns the violation, the steps that lead to it, and the command that repeats it. */
  String report() {
    List<String> lines = new ArrayList<>();
    lines.add(
        "seed "
            + scenario.seed()
            + " failed: "
            + (cause instanceof Violation ? cause.getMessage() : cause));
    lines.add(scenario.configuration().toString());
    for (int index = 0; index <= step; index++) {
      lines.add(
          "%3d. %s"
              .formatted(
                  index + 1,
                  index < scenario.steps().size()
                      ? scenario.steps().get(index)
                      : "all faults stop, and everything is delivered"));
    }
    lines.add("repeat with: ./mq test --simulate " + scenario.options());
    return String.join(System.lineSeparator() + "  ", lines);
  }
}
