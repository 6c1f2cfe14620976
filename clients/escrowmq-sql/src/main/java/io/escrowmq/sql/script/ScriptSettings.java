package io.escrowmq.sql.script;

import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.TimeZones;
import io.escrowmq.sql.row.Timestamps;
import io.escrowmq.streams.OnPoison;
import java.time.Duration;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The SET statements of a script. Each applies to the whole script. */
public final class ScriptSettings {
  /** Stands for {@code 'idle-after' = 'never'}. */
  public static final Duration NEVER = Duration.ofMillis(IntervalLiterals.MAX_MS);

  private static final Pattern DURATION = Pattern.compile("(\\d{1,9}) ?(ms|s|m|min|h|d)");

  private final Map<String, ScriptPosition> positions = new HashMap<>();
  private final ScriptDefects defects = new ScriptDefects();
  private @Nullable ZoneId zone;
  private OnPoison onError = OnPoison.STOP;
  private @Nullable Duration idleAfter;
  private @Nullable Boolean followClock;
  private @Nullable Duration forgetAfter;

  ScriptSettings() {}

  public ScriptDefects defects() {
    return defects;
  }

  public @Nullable ZoneId zone() {
    return zone;
  }

  /** Returns the time zone, and refuses the script if it sets none. */
  public ZoneId requireZone(ScriptPosition position, String operation) {
    if (zone == null) {
      throw position.refuse(operation + " depends on the time zone; " + Timestamps.ZONE_REMEDY);
    }
    return zone;
  }

  public OnPoison onError() {
    return onError;
  }

  public Optional<Duration> idleAfter() {
    return Optional.ofNullable(idleAfter);
  }

  public Optional<Boolean> followClock() {
    return Optional.ofNullable(followClock);
  }

  public Optional<Duration> forgetAfter() {
    return Optional.ofNullable(forgetAfter);
  }

  public ScriptPosition position(String key) {
    return positions.getOrDefault(key, ScriptPosition.UNKNOWN);
  }

  void set(String key, String value, ScriptPosition position) {
    if (positions.put(key, position) != null) {
      throw position.refuse(
          "'" + key + "' is set twice, but a setting applies to the whole script; remove one");
    }
    switch (key) {
      case "table.local-time-zone" -> zone = parseZone(value, position);
      case "on-error" ->
          onError =
              OnPoison.valueOf(
                  TableOptions.oneOf(key, value, position, "stop", "dead-letter", "skip")
                      .replace('-', '_')
                      .toUpperCase(Locale.ROOT));
      case "idle-after" ->
          idleAfter = value.equalsIgnoreCase("never") ? NEVER : parseDuration(value, position);
      case "follow-clock" ->
          followClock = Boolean.valueOf(TableOptions.oneOf(key, value, position, "true", "false"));
      case "forget-after" -> forgetAfter = parseDuration(value, position);
      default ->
          throw position.refuse(
              "unknown setting '"
                  + key
                  + "'; the settings are table.local-time-zone, on-error, idle-after, follow-clock and forget-after");
    }
  }

  private static ZoneId parseZone(String value, ScriptPosition position) {
    try {
      return TimeZones.parse(value);
    } catch (IllegalArgumentException e) {
      throw position.refuse(String.valueOf(e.getMessage()));
    }
  }

  private static Duration parseDuration(String value, ScriptPosition position) {
    Matcher parts = DURATION.matcher(value.strip());
    Duration duration =
        parts.matches()
            ? Duration.of(Long.parseLong(parts.group(1)), unit(parts.group(2)))
            : Duration.ZERO;
    if (duration.isZero() || duration.compareTo(NEVER) > 0) {
      throw position.refuse(
          SqlValues.quote(value)
              + " is not a duration from 1 ms to ten years; write it like '500ms', '30s', '5m', '12h' or '30d'");
    }
    return duration;
  }

  private static ChronoUnit unit(String suffix) {
    return switch (suffix) {
      case "ms" -> ChronoUnit.MILLIS;
      case "s" -> ChronoUnit.SECONDS;
      case "h" -> ChronoUnit.HOURS;
      case "d" -> ChronoUnit.DAYS;
      default -> ChronoUnit.MINUTES;
    };
  }
}
