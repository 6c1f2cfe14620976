package io.escrowmq.migration;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Selects names by patterns in which {@code *} matches any characters and {@code ?} matches one. A
 * name is selected if it matches an including pattern and no pattern that begins with {@code !}.
 * Without including patterns, every name that is not excluded is selected.
 */
record NameFilter(List<Pattern> included, List<Pattern> excluded) {

  static NameFilter of(List<String> patterns) {
    return new NameFilter(
        patterns.stream().filter(it -> !it.startsWith("!")).map(NameFilter::regex).toList(),
        patterns.stream()
            .filter(it -> it.startsWith("!"))
            .map(it -> regex(it.substring(1)))
            .toList());
  }

  boolean contains(String name) {
    return (included.isEmpty() || included.stream().anyMatch(it -> it.matcher(name).matches()))
        && excluded.stream().noneMatch(it -> it.matcher(name).matches());
  }

  private static Pattern regex(String glob) {
    StringBuilder regex = new StringBuilder();
    for (int i = 0; i < glob.length(); i++) {
      char c = glob.charAt(i);
      switch (c) {
        case '*' -> regex.append(".*");
        case '?' -> regex.append('.');
        default -> regex.append(Pattern.quote(String.valueOf(c)));
      }
    }
    return Pattern.compile(regex.toString());
  }
}
