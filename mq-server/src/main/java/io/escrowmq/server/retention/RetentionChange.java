package io.escrowmq.server.retention;

import io.escrowmq.broker.topics.CompactionPolicy.KeySource;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.server.files.DurationParser;
import io.escrowmq.server.files.SizeParser;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The requested retention of a topic. An absent member keeps its value, and {@code default} resets
 * it.
 *
 * @param maxAge whole hours or days such as {@code 30d}, or {@code forever}
 * @param maxSize a size on one broker such as {@code 10GB}, or {@code none}
 * @param backlogQuota the size of the unfinished messages on one broker at which the topic refuses
 *     sends
 * @param compact whether only the newest message of each key is kept
 * @param compactionKey {@code any}, {@code keys} or {@code ordering-key}
 * @param compactionLag the minimum age of a message before it is compacted, such as {@code 10m}
 * @param tombstoneRetention how long a tombstone stays, such as {@code 1d}
 */
public record RetentionChange(
    @Nullable String maxAge,
    @Nullable String maxSize,
    @Nullable String backlogQuota,
    @Nullable Boolean compact,
    @Nullable String compactionKey,
    @Nullable String compactionLag,
    @Nullable String tombstoneRetention) {

  private static final String HOURS_HINT =
      "Use whole hours or days from 1h to %sd, or forever, or default"
          .formatted(TopicAttributes.FOREVER.toDays());

  /** The attributes that decide which messages are deleted. */
  public static final List<String> LIMIT_ATTRIBUTES =
      List.of(
          TopicAttributes.RESERVE_TIME,
          TopicAttributes.RETENTION_BYTES,
          TopicAttributes.CLEANUP_POLICY,
          TopicAttributes.COMPACTION_KEY);

  /** Returns the attributes with this change applied. */
  public Map<String, String> applyTo(Map<String, String> attributes) {
    Map<String, String> changed = new HashMap<>(attributes);
    if (Boolean.TRUE.equals(compact)) {
      changed.put(TopicAttributes.CLEANUP_POLICY, TopicAttributes.COMPACTION);
    } else if (compact != null) {
      changed.remove(TopicAttributes.CLEANUP_POLICY);
      changed.remove(TopicAttributes.COMPACTION_KEY);
      changed.remove(TopicAttributes.MIN_COMPACTION_LAG_MS);
      changed.remove(TopicAttributes.DELETE_RETENTION_MS);
    }
    set(
        changed,
        TopicAttributes.RESERVE_TIME,
        "retention",
        maxAge,
        it -> hours(it.toLowerCase(Locale.ROOT)));
    set(changed, TopicAttributes.RETENTION_BYTES, "size limit", maxSize, RetentionChange::bytes);
    set(
        changed,
        TopicAttributes.BACKLOG_BYTES,
        "backlog quota",
        backlogQuota,
        RetentionChange::quota);
    set(
        changed,
        TopicAttributes.COMPACTION_KEY,
        "compaction key",
        compactionKey,
        RetentionChange::keySource);
    set(
        changed,
        TopicAttributes.MIN_COMPACTION_LAG_MS,
        "compaction lag",
        compactionLag,
        RetentionChange::millis);
    set(
        changed,
        TopicAttributes.DELETE_RETENTION_MS,
        "tombstone retention",
        tombstoneRetention,
        RetentionChange::millis);
    return changed;
  }

  /** Warns about a valid age such as {@code 120M}, which released scripts may use for minutes. */
  public static Optional<String> noteOnAge(@Nullable String maxAge) {
    return Optional.ofNullable(maxAge)
        .filter(DurationParser::canMeanMonths)
        .map(it ->
            "The retention %s means minutes, not months: messages are deleted after %s. For months, write days, as in 90d."
                .formatted(it.strip(), RetentionView.format(DurationParser.parse(it))));
  }

  private static void set(
      Map<String, String> attributes,
      String attribute,
      String label,
      @Nullable String text,
      Function<String, Optional<String>> parser) {
    if (text == null) {
      return;
    }
    String plain = text.strip();
    try {
      (plain.equalsIgnoreCase("default") ? Optional.<String>empty() : parser.apply(plain))
          .ifPresentOrElse(
              value -> attributes.put(attribute, value), () -> attributes.remove(attribute));
    } catch (IllegalArgumentException e) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the " + label + " cannot be '" + text + "'",
          e.getMessage() + ".");
    }
  }

  private static Optional<String> hours(String text) {
    if (text.equals("-1")) {
      throw new IllegalArgumentException(
          "Use forever for no limit, or default for the store's retention");
    }
    Duration age = text.equalsIgnoreCase("forever") ? TopicAttributes.FOREVER : parseAge(text);
    if (age.toHours() < 1
        || !age.equals(Duration.ofHours(age.toHours()))
        || age.compareTo(TopicAttributes.FOREVER) > 0) {
      throw new IllegalArgumentException(HOURS_HINT);
    }
    return Optional.of(Long.toString(age.toHours()));
  }

  /** The parser's own hint names units that are too small for a retention. */
  private static Duration parseAge(String text) {
    try {
      return DurationParser.parseAge(text);
    } catch (IllegalArgumentException e) {
      throw DurationParser.canMeanMonths(text) ? e : new IllegalArgumentException(HOURS_HINT, e);
    }
  }

  private static Optional<String> bytes(String text) {
    if (text.equalsIgnoreCase("none") || text.equals("-1")) {
      return Optional.empty();
    }
    long bytes = SizeParser.parse(text);
    if (bytes < TopicAttributes.MIN_RETENTION_BYTES) {
      throw new IllegalArgumentException("Use at least 1MB, or none");
    }
    return Optional.of(Long.toString(bytes));
  }

  private static Optional<String> quota(String text) {
    long bytes = SizeParser.parse(text);
    if (bytes < TopicAttributes.MIN_RETENTION_BYTES) {
      throw new IllegalArgumentException("Use at least 1MB, or default");
    }
    return Optional.of(Long.toString(bytes));
  }

  private static Optional<String> keySource(String text) {
    String name = text.toUpperCase(Locale.ROOT).replace('-', '_');
    if (Arrays.stream(KeySource.values()).noneMatch(it -> it.name().equals(name))) {
      throw new IllegalArgumentException("Use any, keys or ordering-key");
    }
    return Optional.of(name);
  }

  private static Optional<String> millis(String text) {
    Duration time = DurationParser.parse(text);
    if (time.isNegative() || !time.equals(Duration.ofMillis(time.toMillis()))) {
      throw new IllegalArgumentException("Use whole milliseconds or a larger unit, at least 0");
    }
    return Optional.of(Long.toString(time.toMillis()));
  }
}
