package io.escrowmq.server.settings;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Refuses values outside their range: all those of a record at once, each with its setting. Used by
 * one thread.
 */
final class Range {

  private static final int MAX_PORT = 65_535;

  private final String prefix;
  private final Map<String, String> wrong = new LinkedHashMap<>();

  private Range(String prefix) {
    this.prefix = prefix;
  }

  /** For the settings that begin so; ends in a dot. */
  static Range of(String prefix) {
    return new Range(prefix);
  }

  Range port(String setting, int value) {
    return between(setting, value, 0, MAX_PORT);
  }

  Range between(String setting, int value, int min, int max) {
    return require(
        setting, value >= min && value <= max, " is " + min + " to " + max + ", not " + value);
  }

  Range positive(String setting, Duration value) {
    return require(setting, value.isPositive(), " must be positive, not " + value);
  }

  Range notNegative(String setting, Duration value) {
    return require(setting, !value.isNegative(), " must not be negative, not " + value);
  }

  /** Names of brokers and clusters, which are topics too. */
  Range names(String setting, List<String> names) {
    return require(
        setting,
        names.stream().allMatch(name -> name.matches("[A-Za-z0-9_%|-]+")),
        " is '"
            + String.join(",", names)
            + "': a name has 1 or more of the letters a to z and A to Z, digits, and _ - % |");
  }

  /** Any other rule, which goes on after the setting's name. */
  Range require(String setting, boolean kept, String rule) {
    if (!kept) {
      wrong.putIfAbsent(prefix + setting, prefix + setting + rule);
    }
    return this;
  }

  /** What another check says about a setting, in a sentence that names it. */
  void refused(String setting, String why) {
    wrong.putIfAbsent(prefix + setting, why);
  }

  /**
   * Ends the checks of a record.
   *
   * @throws Violation if a value is outside its range
   */
  void check() {
    if (!wrong.isEmpty()) {
      throw new Violation(wrong);
    }
  }

  static final class Violation extends IllegalArgumentException {

    private static final long serialVersionUID = 1L;

    private final transient Map<String, String> reasons;

    private Violation(Map<String, String> reasons) {
      super(String.join("; ", reasons.values()));
      this.reasons = Map.copyOf(reasons);
    }

    /** Why, by setting. */
    Map<String, String> reasons() {
      return reasons;
    }
  }
}
