package io.escrowmq.architecture.promises;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.TreeSet;

/** A list of what a release promised, a line each. */
final class Baseline {
  /** Adds what is new to the lists; never takes anything out of them. */
  private static final String ADD = "escrowmq.promises.add";

  private static final Path FOLDER = Path.of("src", "test", "resources", "promises");

  private Baseline() {}

  /**
   * Fails if the product has lost something of the list.
   *
   * @param remedy what keeps those working who use it
   */
  static void check(String name, Collection<String> found, String remedy) throws IOException {
    Path file = FOLDER.resolve(name + ".txt");
    Collection<String> promised =
        new TreeSet<>(Files.exists(file) ? Files.readAllLines(file) : new TreeSet<>());
    if (Boolean.getBoolean(ADD)) {
      promised.addAll(found);
      Files.write(file, promised);
    }
    Collection<String> missing = new TreeSet<>(promised);
    missing.removeAll(new TreeSet<>(found));
    assertThat(promised).as("the list %s", file).isNotEmpty();
    assertThat(missing)
        .as(
            "missing or changed, though %s promises it. %s See docs/reference/compatibility.md.",
            file, remedy)
        .isEmpty();
  }
}
