package io.escrowmq.device.topics.rows;

import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.spi.protocol.DevicePaths;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The topics that a set of filters reads directly from the queues. Shared filters are excluded,
 * because they consume through a group.
 *
 * @param all whether a filter begins with a wildcard
 */
public record SubscribedTopics(Set<String> topics, boolean all) {

  private static final String DOLLAR = DevicePaths.name("$");

  public static SubscribedTopics of(Stream<TopicFilter> filters) {
    Set<String> topics = new HashSet<>();
    boolean all = false;
    for (TopicFilter filter : filters.filter(it -> !it.isShared()).toList()) {
      if (DevicePaths.startsWithWildcard(filter.text())) {
        all = true;
      } else {
        topics.add(DevicePaths.topicOf(filter.text()));
      }
    }
    return new SubscribedTopics(topics, all);
  }

  public static SubscribedTopics of(SessionRow row) {
    return of(row.filters().stream().map(SessionRow.StoredSubscription::filter));
  }

  /**
   * Returns whether a filter that begins with a wildcard covers the topic. In MQTT, such a filter
   * excludes names that begin with {@code $}.
   */
  public static boolean matchesLeadingWildcard(String topic) {
    return !topic.startsWith(DOLLAR);
  }

  public boolean contains(String topic) {
    return topics.contains(topic) || (all && matchesLeadingWildcard(topic));
  }

  /** Returns those of the given topics that are subscribed to. */
  public Stream<String> among(Collection<String> known) {
    return all ? known.stream().filter(this::contains) : topics.stream().filter(known::contains);
  }
}
