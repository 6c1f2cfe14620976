package io.escrowmq.server.retention;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.topics.CleanupPolicy;
import io.escrowmq.broker.topics.CompactionPolicy;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.RetentionPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The retention that applies to a topic, in the notation of a {@link RetentionChange}.
 *
 * @param maxAge the age at which a message is deleted, such as {@code 30d}, or {@code forever}
 * @param defaultAge whether the age is the default rather than the topic's own
 * @param maxSize the size limit on one broker; absent if there is none
 * @param backlogQuota the topic's own backlog quota on one broker; absent if it has none
 * @param compactionKey absent unless the topic is compacted, as are the lag and the tombstone
 *     retention
 * @param ignored the topic's retention attributes that have no effect because their values are
 *     invalid, each with the remedy
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record RetentionView(
    String maxAge,
    boolean defaultAge,
    @Nullable String maxSize,
    @Nullable String backlogQuota,
    boolean compact,
    @Nullable String compactionKey,
    @Nullable String compactionLag,
    @Nullable String tombstoneRetention,
    List<String> ignored) {

  private static final List<String> SIZE_UNITS = List.of("B", "KB", "MB", "GB", "TB");
  private static final List<String> TIME_UNITS = List.of("ms", "s", "m", "h", "d");

  /** Returns the view of a topic on a store with the given retention. */
  public static RetentionView of(TopicConfig topic, RetentionPolicy store) {
    CleanupPolicy policy = CleanupPolicy.of(topic);
    Optional<CompactionPolicy> compaction = policy.compaction();
    OptionalLong maxBytes = policy.maxBytes();
    OptionalLong quota = TopicAttributes.backlogBytes(topic);
    return new RetentionView(
        policy
            .effectiveMaxAge(store)
            .filter(age -> age.compareTo(TopicAttributes.FOREVER) < 0)
            .map(RetentionView::format)
            .orElse("forever"),
        policy.maxAge().isEmpty(),
        maxBytes.isEmpty() ? null : formatSize(maxBytes.getAsLong()),
        quota.isEmpty() ? null : formatSize(quota.getAsLong()),
        compaction.isPresent(),
        policy
            .keySource()
            .map(it -> it.name().toLowerCase(Locale.ROOT).replace('_', '-'))
            .orElse(null),
        compaction.map(it -> format(it.minLag())).orElse(null),
        compaction.map(it -> format(it.tombstoneRetention())).orElse(null),
        TopicAttributes.problems(topic).stream()
            .map(it -> "%s=%s: %s".formatted(it.attribute(), it.value(), it.remedy()))
            .toList());
  }

  /** Formats a size without rounding, such as {@code 2GB}. */
  public static String formatSize(long bytes) {
    return inLargestUnit(bytes, SIZE_UNITS, 1024, 1024, 1024, 1024);
  }

  /** Formats a duration without rounding, such as {@code 30d}. */
  public static String format(Duration time) {
    return inLargestUnit(time.toMillis(), TIME_UNITS, 1000, 60, 60, 24);
  }

  /** Formats a number in the largest unit that keeps it whole. */
  private static String inLargestUnit(long number, List<String> units, int... factors) {
    long value = number;
    int unit = 0;
    while (unit < factors.length && value != 0 && value % factors[unit] == 0) {
      value /= factors[unit++];
    }
    return value + units.get(unit);
  }
}
