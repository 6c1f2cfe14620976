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
    return Stream.concat(ofKit().stream(), Stream.of(RATES)).toList();
  }

  static List<String> ofKit() {
    return Stream.of(WholeContract.class.getDeclaredClasses())
        .map(Class::getSimpleName)
        .sorted()
        .toList();
  }

  /**
   * Returns the suites that two case-insensitive lists of names select.
   *
   * @param only empty for all suites
   * @throws IllegalArgumentException if a name is unknown, or no suite remains
   */
  static List<String> chosen(List<String> offered, List<String> only, List<String> skip) {
    List<String> chosen = new ArrayList<>(offered);
    if (!only.isEmpty()) {
      chosen.retainAll(only.stream().map(name -> known(offered, name)).toList());
    }
    chosen.removeAll(skip.stream().map(name -> known(offered, name)).toList());
    if (chosen.isEmpty()) {
      throw new IllegalArgumentException("--only and --skip leave no suite to run");
    }
    return chosen;
  }

  private static String known(List<String> offered, String name) {
    return offered.stream()
        .filter(name.strip()::equalsIgnoreCase)
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "There is no suite '" + name + "'; there are " + String.join(", ", offered)));
  }

  @Override
  public Iterator<String> iterator() {
    return all().iterator();
  }
}
