package io.escrowmq.spi.storage;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reads an engine's {@link StorageSettings#options options}. An invalid value is recorded until
 * {@link #check}, and the default is returned in its place. Options that were never read are
 * reported as unknown. Not thread-safe.
 */
public final class OptionReader {

  private static final String[] UNITS = {"", "KB", "MB", "GB", "TB"};

  private final String engine;
  private final Map<String, String> options;
  private final Set<String> known = new TreeSet<>();
  private final Map<String, String> errors = new LinkedHashMap<>();

  /**
   * Creates a reader.
   *
   * @param engine the engine's id, for error messages
   */
  public OptionReader(String engine, Map<String, String> options) {
    this.engine = engine;
    this.options = options;
  }

  /** Reads a string unchanged. */
  public String verbatim(String key, String defaultValue) {
    known.add(key);
    return options.getOrDefault(key, defaultValue);
  }

  /** Reads a string unchanged, with the option's default. */
  public String verbatim(StorageOption option) {
    return verbatim(option.key(), option.standard());
  }

  /** Reads a string without surrounding whitespace, with the option's default. */
  public String text(StorageOption option) {
    return text(option.key(), option.standard());
  }

  /** Reads a string without surrounding whitespace. */
  public String text(String key, String defaultValue) {
    return verbatim(key, defaultValue).strip();
  }

  /** Reads {@code true} or {@code false}, with the option's default. */
  public boolean flag(StorageOption option) {
    String text = text(option);
    if (text.equals("true") || text.equals("false")) {
      return text.equals("true");
    }
    refuse(option.key(), "must be true or false, got " + text);
    return Boolean.parseBoolean(option.standard());
  }

  /** Reads an integer within an inclusive range. */
  public long number(String key, long defaultValue, long min, long max) {
    String text = text(key, Long.toString(defaultValue));
    try {
      long value = Long.parseLong(text);
      if (value >= min && value <= max) {
        return value;
      }
      String range =
          max == Long.MAX_VALUE
              ? "at least " + amount(key, min)
              : "between " + amount(key, min) + " and " + amount(key, max);
      refuse(key, "must be " + range + ", got " + amount(key, value));
    } catch (NumberFormatException e) {
      refuse(key, "must be a whole number, got " + text);
    }
    return defaultValue;
  }

  /** Reads a number, size or duration within an inclusive range, with the option's default. */
  public long number(StorageOption option, long min, long max) {
    return number(option.key(), Long.parseLong(option.standard()), min, max);
  }

  /** Reads an {@code int} within an inclusive range, with the option's default. */
  public int integer(StorageOption option, int min, int max) {
    return (int) number(option, min, max);
  }

  /** Reads an {@code int} within an inclusive range. */
  public int integer(String key, int defaultValue, int min, int max) {
    return (int) number(key, defaultValue, min, max);
  }

  /**
   * Records that an option has an invalid value.
   *
   * @param reason the text that follows the option's name in the error message
   */
  public void refuse(String key, String reason) {
    errors.putIfAbsent(key, key + " " + reason);
  }

  /**
   * Finishes reading and reports all errors.
   *
   * @throws InvalidOptions if a value is invalid or an option is unknown
   */
  public void check() {
    Set<String> unknown = new TreeSet<>(options.keySet());
    unknown.removeAll(known);
    unknown.forEach(
        key -> errors.put(key, "unknown " + engine + " option " + key + "; known are " + known));
    if (!errors.isEmpty()) {
      throw new InvalidOptions(errors);
    }
  }

  /** Formats a byte count with the largest unit that represents the count exactly. */
  public static String size(long bytes) {
    int unit = bytes == 0 ? 0 : Math.min(Long.numberOfTrailingZeros(bytes) / 10, UNITS.length - 1);
    return (bytes >> (10 * unit)) + UNITS[unit];
  }

  private static String amount(String key, long value) {
    return key.endsWith("-bytes") ? size(value) : Long.toString(value);
  }
}
