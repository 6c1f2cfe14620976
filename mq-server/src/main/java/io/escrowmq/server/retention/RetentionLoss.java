package io.escrowmq.server.retention;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.RetentionReport.CompactionSample;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A preview of the messages that a change of a topic's retention would delete.
 *
 * @param after the retention after the change
 * @param needsConfirmation whether the change shortens a limit, or changes compaction
 * @param messages the number of messages that would be deleted
 * @param unread the number of these messages that some group has not received yet
 * @param unreadByGroup for each group, the number of these messages that it has not received
 * @param oldestRemaining the store time of the oldest message that the limits on age and size keep;
 *     absent if they keep none
 * @param estimated whether the numbers are approximate
 * @param compaction the result of compacting a sample; only if the change turns compaction on or
 *     changes its key
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record RetentionLoss(
    RetentionView after,
    boolean needsConfirmation,
    long messages,
    long unread,
    Map<String, Long> unreadByGroup,
    @Nullable Instant oldestRemaining,
    boolean estimated,
    @Nullable CompactionSample compaction) {

  /** Converts one broker's preview. */
  public static RetentionLoss of(
      RetentionView after, boolean needsConfirmation, RetentionReport.Preview preview) {
    return new RetentionLoss(
        after,
        needsConfirmation,
        preview.messages(),
        preview.unread(),
        preview.unreadByGroup(),
        preview.oldestRemainingMs().stream()
            .mapToObj(Instant::ofEpochMilli)
            .findFirst()
            .orElse(null),
        preview.estimated(),
        preview.compaction().orElse(null));
  }

  /** Combines this broker's preview with that of another broker. */
  public RetentionLoss plus(RetentionLoss other) {
    Map<String, Long> groups = new TreeMap<>(unreadByGroup);
    other.unreadByGroup.forEach((group, count) -> groups.merge(group, count, Long::sum));
    return new RetentionLoss(
        after,
        needsConfirmation || other.needsConfirmation,
        messages + other.messages,
        unread + other.unread,
        groups,
        Stream.of(oldestRemaining, other.oldestRemaining)
            .filter(Objects::nonNull)
            .min(Instant::compareTo)
            .orElse(null),
        estimated || other.estimated,
        Stream.of(compaction, other.compaction)
            .filter(Objects::nonNull)
            .reduce(RetentionLoss::sum)
            .orElse(null));
  }

  private static CompactionSample sum(CompactionSample one, CompactionSample other) {
    return new CompactionSample(
        one.examined() + other.examined(),
        one.superseded() + other.superseded(),
        one.withoutKey() + other.withoutKey(),
        one.complete() && other.complete());
  }
}
