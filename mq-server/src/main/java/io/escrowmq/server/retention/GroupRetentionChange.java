package io.escrowmq.server.retention;

import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.spi.protocol.GroupConfig;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The requested retention of a group. An absent member keeps its value.
 *
 * @param deadLetterRetention whole hours or days, {@code forever} or {@code default}
 */
public record GroupRetentionChange(
    @Nullable Boolean keepUnfinished, @Nullable String deadLetterRetention) {

  /** Returns the group with this change applied. */
  public GroupConfig applyTo(GroupConfig group) {
    Map<String, String> changed = new HashMap<>();
    if (keepUnfinished != null) {
      changed.put(GroupRetentionPolicy.KEEP_UNFINISHED, keepUnfinished.toString());
    }
    String name = GroupRetentionPolicy.DEAD_LETTER_RESERVE_TIME;
    RetentionChange.set(
        changed, name, "dead-letter retention", deadLetterRetention, RetentionChange::hours);
    if (deadLetterRetention != null && group.attributes().containsKey(name)) {
      changed.putIfAbsent(name, GroupRetentionPolicy.NO_TIME);
    }
    return group.withAttributes(changed);
  }

  /** Returns a group's own dead-letter retention, in the notation of a change. */
  public static Optional<String> deadLetterRetentionOf(GroupConfig group) {
    return GroupRetentionPolicy.of(group)
        .deadLetterMinAge()
        .map(age -> age.equals(TopicAttributes.FOREVER) ? "forever" : RetentionView.format(age));
  }
}
