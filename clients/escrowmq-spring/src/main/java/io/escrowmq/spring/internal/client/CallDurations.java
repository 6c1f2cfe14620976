package io.escrowmq.spring.internal.client;

import java.time.Duration;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/** Reads the time limits of listeners and saga steps. */
public final class CallDurations {

  /** The time for giving messages back, the last checkpoint and leaving the group. */
  private static final Duration MAX_LEAVE_TIME = Duration.ofSeconds(5);

  private CallDurations() {}

  /**
   * Parses a duration, and rejects a number without a unit. Spring would read that number as
   * milliseconds, although the author may have meant seconds.
   *
   * @throws IllegalArgumentException if the text is invalid
   */
  public static Duration parse(String text) {
    if (text.strip().matches("[0-9]*")) {
      throw new IllegalArgumentException("'" + text.strip() + "' has no unit");
    }
    return DurationFormatterUtils.detectAndParse(text.strip());
  }

  /** Returns how long running calls may take after Spring has begun to stop their phase. */
  public static Duration shutdownWait(ConfigurableBeanFactory beans) {
    String text = beans.resolveEmbeddedValue("${spring.lifecycle.timeout-per-shutdown-phase:30s}");
    // A bare bean factory resolves no placeholders.
    Duration phase =
        DurationFormatterUtils.detectAndParse(
            text == null || text.startsWith("$") ? "30s" : text.strip());
    Duration half = phase.dividedBy(2);
    return phase.minus(half.compareTo(MAX_LEAVE_TIME) < 0 ? half : MAX_LEAVE_TIME);
  }
}
