package io.escrowmq.server.rest.groups;

import io.escrowmq.broker.pop.QueueOrder;
import io.escrowmq.broker.topics.GroupRateLimiter;
import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.broker.topics.GroupStartPosition;
import io.escrowmq.server.files.DurationParser;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RetryPolicy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A change of a group's settings. Absent members keep their values.
 *
 * @param maxRetries the number of retries before a message becomes a dead letter, 0 to 10,000
 * @param retryDelays durations such as {@code 10s}, of which the last repeats; empty for the
 *     broker's defaults
 * @param priorityFactor the percentage of pops that read a priority topic by priority
 * @param maxRate the most messages a second that the group receives from each broker; 0 for no
 *     limit
 * @param keepUnfinished whether messages, retries and open dead letters outlast the store's
 *     retention until the group has finished them
 * @param startFrom where the group starts in a topic that it has not read: {@code earliest}, {@code
 *     latest} for the time of this request, a past time in ISO 8601, or {@code default} for the
 *     client's default
 * @param confirm true to end the keeping. Unfinished messages need the parameter {@code expected}
 * @param reason the reason, which is kept in the audit log
 */
record GroupUpdate(
    @Nullable Integer maxRetries,
    @Nullable List<String> retryDelays,
    @Nullable Boolean ordered,
    @Nullable Integer priorityFactor,
    @Nullable Integer maxRate,
    @Nullable Boolean keepUnfinished,
    @Nullable String startFrom,
    @Nullable Boolean confirm,
    @Nullable String reason) {

  GroupConfig applyTo(GroupConfig old, long nowMs) {
    return GroupRetentionPolicy.withKeeping(withDeliverySettings(old, nowMs), keepUnfinished);
  }

  private GroupConfig withDeliverySettings(GroupConfig old, long nowMs) {
    Map<String, String> attributes = new HashMap<>(old.attributes());
    if (priorityFactor != null) {
      attributes.put(QueueOrder.PRIORITY_FACTOR, priorityFactor.toString());
    }
    if (maxRate != null) {
      attributes.compute(
          GroupRateLimiter.ATTRIBUTE, (_, _) -> maxRate == 0 ? null : maxRate.toString());
    }
    if (GroupStartPosition.DEFAULT.equals(startFrom)) {
      attributes.remove(GroupStartPosition.ATTRIBUTE);
    } else if (startFrom != null) {
      attributes.put(
          GroupStartPosition.ATTRIBUTE,
          startFrom.equals("latest")
              ? new GroupStartPosition(nowMs).text()
              : GroupStartPosition.attributeOf(startFrom));
    }
    return new GroupConfig(
        old.name(),
        old.consumes(),
        old.broadcasts(),
        Objects.requireNonNullElse(ordered, old.ordered()),
        old.notifies(),
        old.retryQueues(),
        Objects.requireNonNullElse(maxRetries, old.maxRetries()),
        attributes,
        old.others(),
        retryDelays == null ? old.retryPolicy() : retryPolicy(retryDelays));
  }

  private static RetryPolicy retryPolicy(List<String> delays) {
    try {
      return delays.isEmpty()
          ? RetryPolicy.LEVELS
          : RetryPolicy.Customized.startingWith(
              delays.stream()
                  .map(it -> DurationParser.parse(String.valueOf(it)).toMillis())
                  .toList());
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw ApiException.invalid(
          "The retry delays " + delays + " are invalid: " + e.getMessage(),
          "Use durations with a unit, such as 10s, 5m or 2h.");
    }
  }
}
