package io.escrowmq.server.files;

import io.escrowmq.node.NodeStartException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Collects all problems with the settings, so that one start reports all of them. Not thread-safe.
 */
public final class SettingsProblems {

  private record Problem(String setting, NodeStartException why) {}

  private final List<Problem> found = new ArrayList<>();

  public void add(String setting, NodeStartException why) {
    found.add(new Problem(setting, why));
  }

  /**
   * Runs a check that involves the given settings. Skips the check if one of these settings is
   * already invalid, to avoid follow-up errors.
   *
   * @param check throws the problem that it finds
   * @param settings prefixes of the settings' keys; a problem is recorded under the first
   */
  public void check(Runnable check, String... settings) {
    boolean wrongAlready =
        found.stream()
            .anyMatch(problem -> Stream.of(settings).anyMatch(problem.setting()::startsWith));
    if (wrongAlready) {
      return;
    }
    try {
      check.run();
    } catch (NodeStartException e) {
      add(settings[0], e);
    }
  }

  /**
   * Finishes the checks.
   *
   * @throws NodeStartException the first problem, with the others attached as suppressed exceptions
   */
  public void throwIfAny() {
    if (found.isEmpty()) {
      return;
    }
    NodeStartException first = found.getFirst().why();
    found.stream().skip(1).map(Problem::why).forEach(first::addSuppressed);
    throw first;
  }

  /** Returns a problem and all the problems suppressed in it. */
  public static Stream<NodeStartException> all(NodeStartException first) {
    return Stream.concat(
        Stream.of(first),
        Stream.of(first.getSuppressed())
            .filter(NodeStartException.class::isInstance)
            .flatMap(more -> all((NodeStartException) more)));
  }

  /** Formats a problem on four lines. */
  public static String describe(NodeStartException problem) {
    return ("  what:    " + problem.what() + "\n")
        + ("  where:   " + problem.where() + "\n")
        + ("  why:     " + problem.why() + "\n")
        + ("  do this: " + problem.remedy());
  }
}
