package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.QueueId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

record CheckedProgress(GroupProgress progress, Access access, Skips skips)
    implements GroupProgress {

  @Override
  public Map<QueueId, Long> of(String consumerGroup) {
    access.requireGroup(consumerGroup, Access.LOOK);
    return shown(progress.of(consumerGroup));
  }

  @Override
  public Map<String, Map<QueueId, Long>> all() {
    access.requireCluster(Access.GET);
    Map<String, Map<QueueId, Long>> all = progress.all();
    if (access.isDeniedTopics()) {
      all = new TreeMap<>(all);
      all.replaceAll((_, offsets) -> shown(offsets));
    }
    return all;
  }

  /**
   * Omits the topics that an ACL entry denies to the caller.
   */
  private Map<QueueId, Long> shown(Map<QueueId, Long> offsets) {
    if (!access.isDeniedTopics()) {
      return offsets;
    }
    MessageRights rights = access.messages(Access.READ);
    Map<QueueId, Long> shown = new LinkedHashMap<>(offsets);
    List<QueueId> allowed =
        access.allowed(
            List.copyOf(offsets.keySet()), queue -> rights.denial(queue.topic(), List.of()));
    shown.keySet().retainAll(Set.copyOf(allowed));
    return shown;
  }

  @Override
  public Map<String, Map<QueueId, Long>> ofTopic(String topic) {
    access.requireTopic(topic, Access.GET);
    return progress.ofTopic(topic);
  }

  @Override
  public Map<QueueId, Place> places(String consumerGroup, Set<String> topics) {
    access.requireLook(Resource.group(consumerGroup));
    return progress.places(consumerGroup, topics);
  }

  @Override
  public void move(String consumerGroup, Map<QueueId, Long> offsets) {
    access.requireGroup(consumerGroup, Access.UPDATE);
    for (QueueId queue : offsets.keySet()) {
      access.requireTopic(queue.topic(), Access.UPDATE);
    }
    offsets.forEach((queue, to) -> skips.require(consumerGroup, queue, to));
    progress.move(consumerGroup, offsets);
  }

  @Override
  public Map<String, Long> waitingForRetry() {
    access.requireCluster(Access.GET);
    return progress.waitingForRetry();
  }

  @Override
  public void announce(String consumerGroup, String topic, Map<QueueId, Long> offsets) {
    access.requireGroup(consumerGroup, Access.UPDATE);
    access.requireTopic(topic, Access.UPDATE);
    progress.announce(consumerGroup, topic, offsets);
  }
}
