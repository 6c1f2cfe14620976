package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.rows.SubscribedTopics;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.storage.QueueId;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of a connected session. They are indexed, so that a delivery or an
 * acknowledgement does not iterate over all of them.
 */
final class SessionFilters {
  /** The subscriptions that have retained messages left to send, oldest first. */
  final Set<ActiveSubscription> sendingRetained = new LinkedHashSet<>(0);

  private final Map<String, ActiveSubscription> byText = new LinkedHashMap<>(2);
  private final Map<String, Integer> countByTopic = new HashMap<>(2);
  private int leadingWildcards;

  @Nullable ActiveSubscription find(String text) {
    return byText.get(text);
  }

  Collection<ActiveSubscription> all() {
    return byText.values();
  }

  void add(ActiveSubscription subscription) {
    byText.put(subscription.filter.text(), subscription);
    count(subscription.filter, 1);
    if (subscription.retainedAfter != null) {
      sendingRetained.add(subscription);
    }
  }

  void remove(ActiveSubscription subscription) {
    byText.remove(subscription.filter.text());
    count(subscription.filter, -1);
    sendingRetained.remove(subscription);
  }

  /**
   * Records that the message at this offset must wait for the retained messages of a subscription.
   * The backlogs of all subscriptions are told about this message, because two subscriptions could
   * otherwise deadlock, each waiting for a message that the other holds back.
   */
  void onWaitingForRetained(QueueId queue, long offset) {
    for (ActiveSubscription subscription : sendingRetained) {
      if (subscription.backlog != null) {
        subscription.backlog.onWaiting(queue, offset);
      }
    }
  }

  private void count(TopicFilter filter, int delta) {
    if (DevicePaths.startsWithWildcard(filter.text())) {
      leadingWildcards += delta;
    } else if (!filter.isShared()) {
      countByTopic.merge(
          DevicePaths.topicOf(filter.text()), delta, (a, b) -> a + b == 0 ? null : a + b);
    }
  }

  /** Returns the subscribed topics, as a view that is valid until a filter is added or removed. */
  SubscribedTopics topics() {
    return new SubscribedTopics(countByTopic.keySet(), leadingWildcards > 0);
  }
}
