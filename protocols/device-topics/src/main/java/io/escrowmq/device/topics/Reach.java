package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Filter;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.protocol.DevicePaths;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The topics that a set of filters reads directly from the queues. Shared filters are excluded, because they consume through a group.
 * @param all whether a filter begins with a wildcard
 */
record Reach(Set<String> topics, boolean all) {

  private static final String DOLLAR = DevicePaths.name("$");

  static Reach of(Stream<Filter> filters) {
    Set<String> topics = new HashSet<>();
    boolean all = false;
    for (Filter filter : filters.filter(it -> !it.isShared()).toList()) {
      if (DevicePaths.isAboutAllTopics(filter.text())) {
        all = true;
      } else {
        topics.add(DevicePaths.topicOf(filter.text()));
      }
    }
    return new Reach(topics, all);
  }

  static Reach of(SessionRow row) {
    return of(row.filters().stream().map(SessionRow.Wanted::filter));
  }

  /**
   * Returns whether a leading wildcard matches the topic.
   */
  static boolean isOrdinary(String topic) {
    return !topic.startsWith(DOLLAR);
  }

  boolean has(String topic) {
    return topics.contains(topic) || (all && isOrdinary(topic));
  }

  /**
   * Returns those of the given topics that are subscribed to.
   */
  Stream<String> among(Collection<String> known) {
    return all ? known.stream().filter(this::has) : topics.stream().filter(known::contains);
  }
}
