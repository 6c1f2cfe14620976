package io.escrowmq.server.settings;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Validates the ranges of a record's values and reports all violations at once, each with its
 * setting. Not thread-safe.
 */
final class RangeValidator {

  private static final int MAX_PORT = 65_535;

  private final String prefix;
  private final Map<String, String> violations = new LinkedHashMap<>();

  private RangeValidator(String prefix) {
    this.prefix = prefix;
  }

  /** Creates a validator for the settings with this prefix, which ends in a dot. */
  static RangeValidator of(String prefix) {
    return new RangeValidator(prefix);
  }

  RangeValidator port(String setting, int value) {
    return between(setting, value, 0, MAX_PORT);
  }

  RangeValidator between(String setting, int value, int min, int max) {
    return require(
        setting, value >= min && value <= max, " is " + min + " to " + max + ", not " + value);
  }

  RangeValidator positive(String setting, Duration value) {
    return require(setting, value.isPositive(), " must be positive, not " + value);
  }

  RangeValidator notNegative(String setting, Duration value) {
    return require(setting, !value.isNegative(), " must not be negative, not " + value);
  }

  /** Validates broker and cluster names, which must also be valid topic names. */
  RangeValidator names(String setting, List<String> names) {
    return require(
        setting,
        names.stream().allMatch(name -> name.matches("[A-Za-z0-9_%|-]+")),
        " is '"
            + String.join(",", names)
            + "': a name must consist of one or more of the letters a to z and A to Z,"
            + " digits, and _ - % |");
  }

  /**
   * Records a violation unless {@code satisfied} is true. The error message is the setting's name
   * followed by {@code rule}.
   */
  RangeValidator require(String setting, boolean satisfied, String rule) {
    if (!satisfied) {
      violations.putIfAbsent(prefix + setting, prefix + setting + rule);
    }
    return this;
  }

  /** Records a violation if the parser throws an {@link IllegalArgumentException}. */
  RangeValidator parses(String setting, Runnable parser) {
    try {
      parser.run();
    } catch (IllegalArgumentException e) {
      String why = String.valueOf(e.getMessage());
      addViolation(
          setting, why.startsWith(prefix) ? why : prefix + setting + " is invalid: " + why);
    }
    return this;
  }

  /** Records a violation found by another check, as a sentence that names the setting. */
  void addViolation(String setting, String why) {
    violations.putIfAbsent(prefix + setting, why);
  }

  /**
   * Finishes the validation of a record.
   *
   * @throws Violation if a value is out of range
   */
  void check() {
    if (!violations.isEmpty()) {
      throw new Violation(violations);
    }
  }

  static final class Violation extends IllegalArgumentException {

    private static final long serialVersionUID = 1L;

    private final transient Map<String, String> reasons;

    private Violation(Map<String, String> reasons) {
      super(String.join("; ", reasons.values()));
      this.reasons = Map.copyOf(reasons);
    }

    /** Returns the reasons by setting. */
    Map<String, String> reasons() {
      return reasons;
    }
  }
}
