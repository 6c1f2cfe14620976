package io.escrowmq.spring.internal.defaults;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs and counts the conditions that the application tolerates only because it runs with older
 * defaults. The counts belong to the process; the starter publishes them as {@code
 * escrowmq.defaults.warnings}. Thread-safe.
 */
public final class DefaultsWarnings {
  /** The version of the defaults that the warnings recommend. */
  public static final String LATEST_VERSION = "1.2";

  /** Further subjects are counted, but not logged. */
  private static final int MAX_SUBJECTS = 1_000;

  private static final Logger log = LoggerFactory.getLogger(DefaultsWarnings.class);
  private static final Map<String, LongAdder> COUNTS = new ConcurrentHashMap<>();
  private static final Set<List<String>> LOGGED = ConcurrentHashMap.newKeySet();

  private DefaultsWarnings() {}

  /**
   * Logs and counts a condition that the caller finds only once, for example at the start.
   *
   * @param setting the setting that prevents the condition, without {@code escrowmq.client.}
   * @param problem the condition and its remedy, as sentences
   */
  public static void warn(String setting, String problem) {
    counter(setting).increment();
    write(setting, problem);
  }

  /**
   * Counts a recurring condition, and logs it the first time for each subject.
   *
   * @param setting the setting that prevents the condition, without {@code escrowmq.client.}
   * @param subject the affected class, topic or group
   * @param problem the condition and its remedy, as sentences
   */
  public static void warnOnce(String setting, String subject, Supplier<String> problem) {
    counter(setting).increment();
    if (LOGGED.size() < MAX_SUBJECTS && LOGGED.add(List.of(setting, subject))) {
      write(setting, problem.get());
    }
  }

  /** Returns how often the condition of a setting has occurred in this process. */
  public static long count(String setting) {
    return counter(setting).sum();
  }

  private static LongAdder counter(String setting) {
    return COUNTS.computeIfAbsent(setting, it -> new LongAdder());
  }

  private static void write(String setting, String problem) {
    log.warn(
        "{} (escrowmq.client.defaults={} prevents this through escrowmq.client.{})",
        problem,
        LATEST_VERSION,
        setting);
  }
}
