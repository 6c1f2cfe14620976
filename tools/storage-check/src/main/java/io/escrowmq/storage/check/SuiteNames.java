package io.escrowmq.storage.check;

import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The names of the runnable suites: the suites of the storage contract kit, followed by the
 * throughput benchmark.
 */
final class SuiteNames implements Iterable<String> {

  static final String RATES = "Rates";

  static List<String> all() {
    return Stream.concat(
            Stream.of(WholeContract.class.getDeclaredClasses()).map(Class::getSimpleName).sorted(),
            Stream.of(RATES))
        .toList();
  }

  /**
   * Returns the suites that two case-insensitive lists of names select.
   *
   * @param only empty for all suites
   * @throws IllegalArgumentException if a name is unknown, or no suite remains
   */
  static List<String> chosen(List<String> only, List<String> skip) {
    List<String> chosen = new ArrayList<>(all());
    if (!only.isEmpty()) {
      chosen.retainAll(only.stream().map(SuiteNames::known).toList());
    }
    chosen.removeAll(skip.stream().map(SuiteNames::known).toList());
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
