package io.escrowmq.server.settings;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Validates the ranges of a record's values and reports all violations at once, each with its setting. Not thread-safe.
 */
final class Range {

  private static final int MAX_PORT = 65_535;

  private final String prefix;
  private final Map<String, String> wrong = new LinkedHashMap<>();

  private Range(String prefix) {
    this.prefix = prefix;
  }

  /**
   * Creates a validator for the settings with this prefix, which ends in a dot.
   */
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

  /**
   * Validates broker and cluster names, which must also be valid topic names.
   */
  Range names(String setting, List<String> names) {
    return require(
        setting,
        names.stream().allMatch(name -> name.matches("[A-Za-z0-9_%|-]+")),
        " is '"
            + String.join(",", names)
            + "': a name has 1 or more of the letters a to z and A to Z, digits, and _ - % |");
  }

  /**
   * Validates any other rule. The rule's text follows the setting's name in the error message.
   */
  Range require(String setting, boolean kept, String rule) {
    if (!kept) {
      wrong.putIfAbsent(prefix + setting, prefix + setting + rule);
    }
    return this;
  }

  /**
   * Records a violation found by another check, as a sentence that names the setting.
   */
  void refused(String setting, String why) {
    wrong.putIfAbsent(prefix + setting, why);
  }

  /**
   * Finishes the validation of a record.
   * @throws Violation if a value is out of range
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

    /**
     * Returns the reasons by setting.
     */
    Map<String, String> reasons() {
      return reasons;
    }
  }
}
