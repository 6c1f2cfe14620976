package io.escrowmq.server.rest.groups;

import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.server.retention.GroupRetentionChange;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RetryPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a consumer group.
 *
 * @param maxRetries the number of retries before a message becomes a dead letter
 * @param retryDelaysMs the delays before the first, second and further retries; the last one
 *     repeats. Empty for the broker's defaults
 * @param ordered whether gRPC and HTTP consumers receive each queue in order
 * @param attributes for example {@code priority.factor} and {@code consume.max.tps}
 * @param keepUnfinished whether the group's unfinished messages outlast the store's retention
 * @param deadLetterRetention the minimum time for which dead letters stay, or {@code default}
 */
record GroupSettingsView(
    int maxRetries,
    List<Long> retryDelaysMs,
    boolean ordered,
    Map<String, String> attributes,
    @Nullable Boolean keepUnfinished,
    @Nullable String deadLetterRetention) {

  /** An exponential policy reaches its maximum within this number of retries. */
  private static final int MAX_DOUBLINGS = 64;

  static GroupSettingsView of(GroupConfig group) {
    RetryPolicy policy = group.retryPolicy();
    int retries =
        policy instanceof RetryPolicy.Customized listed ? listed.delaysMs().size() : MAX_DOUBLINGS;
    List<Long> delays = new ArrayList<>();
    IntStream.range(0, retries).forEach(retry -> policy.delayMs(retry).ifPresent(delays::add));
    while (delays.size() > 1 && delays.getLast().equals(delays.get(delays.size() - 2))) {
      delays.removeLast();
    }
    return new GroupSettingsView(
        group.maxRetries(),
        delays,
        group.ordered(),
        new TreeMap<>(group.attributes()),
        GroupRetentionPolicy.of(group).keepsUnfinished(),
        GroupRetentionChange.deadLetterRetentionOf(group).orElse("default"));
  }
}
