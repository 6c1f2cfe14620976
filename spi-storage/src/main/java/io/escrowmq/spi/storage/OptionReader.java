package io.escrowmq.spi.storage;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reads an engine's {@link StorageSettings#options options}. An invalid value is recorded until {@link #check}, and the default is returned in its place. Options that were never read are reported as unknown. Not thread-safe.
 */
public final class OptionReader {

  private static final String[] UNITS = {"", "KB", "MB", "GB", "TB"};

  private final String engine;
  private final Map<String, String> options;
  private final Set<String> known = new TreeSet<>();
  private final Map<String, String> wrong = new LinkedHashMap<>();

  /**
   * Creates a reader.
   * @param engine the engine's id, for error messages
   */
  public OptionReader(String engine, Map<String, String> options) {
    this.engine = engine;
    this.options = options;
  }

  /**
   * Reads a string unchanged.
   */
  public String verbatim(String key, String ifAbsent) {
    known.add(key);
    return options.getOrDefault(key, ifAbsent);
  }

  /**
   * Reads a string unchanged, with the option's default.
   */
  public String verbatim(StorageOption option) {
    return verbatim(option.key(), option.standard());
  }

  /**
   * Reads a string without surrounding whitespace, with the option's default.
   */
  public String text(StorageOption option) {
    return text(option.key(), option.standard());
  }

  /**
   * Reads a string without surrounding whitespace.
   */
  public String text(String key, String ifAbsent) {
    return verbatim(key, ifAbsent).strip();
  }

  /**
   * Reads an integer within an inclusive range.
   */
  public long number(String key, long ifAbsent, long least, long most) {
    String text = text(key, Long.toString(ifAbsent));
    try {
      long value = Long.parseLong(text);
      if (value >= least && value <= most) {
        return value;
      }
      String range =
          most == Long.MAX_VALUE
              ? "at least " + amount(key, least)
              : "between " + amount(key, least) + " and " + amount(key, most);
      refuse(key, "must be " + range + ", got " + amount(key, value));
    } catch (NumberFormatException e) {
      refuse(key, "must be a whole number, got " + text);
    }
    return ifAbsent;
  }

  /**
   * Reads a number, size or duration within an inclusive range, with the option's default.
   */
  public long number(StorageOption option, long least, long most) {
    return number(option.key(), Long.parseLong(option.standard()), least, most);
  }

  /**
   * Reads an {@code int} within an inclusive range, with the option's default.
   */
  public int integer(StorageOption option, int least, int most) {
    return (int) number(option, least, most);
  }

  /**
   * Reads an {@code int} within an inclusive range.
   */
  public int integer(String key, int ifAbsent, int least, int most) {
    return (int) number(key, ifAbsent, least, most);
  }

  /**
   * Records that an option has an invalid value.
   * @param why the text that follows the option's name in the error message
   */
  public void refuse(String key, String why) {
    wrong.putIfAbsent(key, key + " " + why);
  }

  /**
   * Finishes reading and reports all errors.
   * @throws InvalidOptions if a value is invalid or an option is unknown
   */
  public void check() {
    Set<String> unknown = new TreeSet<>(options.keySet());
    unknown.removeAll(known);
    unknown.forEach(
        key -> wrong.put(key, "unknown " + engine + " option " + key + "; known are " + known));
    if (!wrong.isEmpty()) {
      throw new InvalidOptions(wrong);
    }
  }

  /**
   * Formats a byte count with the largest unit that represents the count exactly.
   */
  public static String size(long bytes) {
    int unit = bytes == 0 ? 0 : Math.min(Long.numberOfTrailingZeros(bytes) / 10, UNITS.length - 1);
    return (bytes >> (10 * unit)) + UNITS[unit];
  }

  private static String amount(String key, long value) {
    return key.endsWith("-bytes") ? size(value) : Long.toString(value);
  }
}
