package io.escrowmq.server.files;

import io.escrowmq.node.NodeStartException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** All that is wrong with the settings, so that one start tells everything. Used by one thread. */
public final class Problems {

  private record Problem(String setting, NodeStartException why) {}

  private final List<Problem> found = new ArrayList<>();

  public void add(String setting, NodeStartException why) {
    found.add(new Problem(setting, why));
  }

  /**
   * Looks at settings together, unless one of them is wrong already: what follows from that is no
   * problem of its own.
   *
   * @param check throws what it finds
   * @param settings beginnings of their keys; the first stands for what the check finds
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
   * Ends the checks.
   *
   * @throws NodeStartException the first problem; the others are suppressed in it
   */
  public void refuse() {
    if (found.isEmpty()) {
      return;
    }
    NodeStartException first = found.getFirst().why();
    found.stream().skip(1).map(Problem::why).forEach(first::addSuppressed);
    throw first;
  }

  /** With those that are suppressed in it. */
  public static Stream<NodeStartException> all(NodeStartException first) {
    return Stream.concat(
        Stream.of(first),
        Stream.of(first.getSuppressed())
            .filter(NodeStartException.class::isInstance)
            .flatMap(more -> all((NodeStartException) more)));
  }

  /** A problem in words, on four lines. */
  public static String describe(NodeStartException problem) {
    return ("  what:    " + problem.what() + "\n")
        + ("  where:   " + problem.where() + "\n")
        + ("  why:     " + problem.why() + "\n")
        + ("  do this: " + problem.remedy());
  }
}
