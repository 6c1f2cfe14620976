package io.escrowmq.storage.check;

import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/** The names of what can be run: the suites of the kit, then the measurement. */
final class Suites implements Iterable<String> {

  static final String RATES = "Rates";

  static List<String> all() {
    return Stream.concat(
            Stream.of(WholeContract.class.getDeclaredClasses()).map(Class::getSimpleName).sorted(),
            Stream.of(RATES))
        .toList();
  }

  /**
   * What is left by two lists of names, whose case does not matter.
   *
   * @param only empty for all
   * @throws IllegalArgumentException if a name is unknown, or nothing is left
   */
  static List<String> chosen(List<String> only, List<String> skip) {
    List<String> chosen = new ArrayList<>(all());
    if (!only.isEmpty()) {
      chosen.retainAll(only.stream().map(Suites::known).toList());
    }
    chosen.removeAll(skip.stream().map(Suites::known).toList());
    if (chosen.isEmpty()) {
      throw new IllegalArgumentException("--only and --skip leave no suite to run");
    }
    return chosen;
  }

  private static String known(String name) {
    return all().stream()
        .filter(name.strip()::equalsIgnoreCase)
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "There is no suite '" + name + "'; there are " + String.join(", ", all())));
  }

  @Override
  public Iterator<String> iterator() {
    return all().iterator();
  }
}
