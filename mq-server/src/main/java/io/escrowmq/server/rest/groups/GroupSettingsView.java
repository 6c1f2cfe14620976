package io.escrowmq.server.rest.groups;

import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.broker.topics.GroupStartPosition;
import io.escrowmq.server.rest.scope.ContentVersion;
import io.escrowmq.spi.protocol.GroupConfig;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a consumer group.
 *
 * @param maxRetries the number of retries before a message becomes a dead letter
 * @param retryDelaysMs the delays before the first, second and further retries; the last one
 *     repeats. Empty for the broker's defaults
 * @param ordered whether consumers receive each queue in order
 * @param attributes for example {@code priority.factor} and {@code consume.max.tps}
 * @param keepUnfinished whether the group's unfinished messages outlast the store's retention
 * @param startFrom where the group starts in a topic that it has not read: {@code earliest}, a
 *     time, or {@code default}
 * @param version changes with the settings
 */
record GroupSettingsView(
    int maxRetries,
    List<Long> retryDelaysMs,
    boolean ordered,
    Map<String, String> attributes,
    @Nullable Boolean keepUnfinished,
    @Nullable String startFrom,
    @Nullable String version) {

  static GroupSettingsView of(GroupConfig group) {
    return new GroupSettingsView(
        group.maxRetries(),
        group.retryDelaysMs(),
        group.ordered(),
        new TreeMap<>(group.attributes()),
        GroupRetentionPolicy.keeps(group),
        GroupStartPosition.of(group)
            .map(GroupStartPosition::text)
            .orElse(GroupStartPosition.DEFAULT),
        ContentVersion.of(group));
  }
}
