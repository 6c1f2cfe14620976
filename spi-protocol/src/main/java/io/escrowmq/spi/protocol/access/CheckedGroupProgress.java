package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.QueueId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

record CheckedGroupProgress(
    GroupProgress progress, PermissionChecker permissionChecker, RetryOffsetGuard retryOffsetGuard)
    implements GroupProgress {

  @Override
  public Map<QueueId, Long> of(String consumerGroup) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.DESCRIBE);
    return withoutDeniedTopics(progress.of(consumerGroup));
  }

  @Override
  public Map<String, Map<QueueId, Long>> all() {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return eachWithoutDeniedTopics(progress.all());
  }

  @Override
  public Map<String, Map<QueueId, Long>> ofTopics(Set<String> topics) {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return eachWithoutDeniedTopics(progress.ofTopics(topics));
  }

  private <T> Map<String, Map<QueueId, T>> eachWithoutDeniedTopics(
      Map<String, Map<QueueId, T>> byGroup) {
    Map<String, Map<QueueId, T>> shown = new TreeMap<>(byGroup);
    shown.replaceAll((_, offsets) -> withoutDeniedTopics(offsets));
    return shown;
  }

  /** Omits the topics that an ACL entry denies to the caller. */
  private <T> Map<QueueId, T> withoutDeniedTopics(Map<QueueId, T> offsets) {
    if (!permissionChecker.hasDeniedTopics()) {
      return offsets;
    }
    MessagePermissions permissions = permissionChecker.messages(PermissionChecker.READ);
    Map<QueueId, T> shown = new LinkedHashMap<>(offsets);
    List<QueueId> allowed =
        permissionChecker.filterAllowed(
            List.copyOf(offsets.keySet()), queue -> permissions.denial(queue.topic(), List.of()));
    shown.keySet().retainAll(Set.copyOf(allowed));
    return shown;
  }

  @Override
  public Map<String, Map<QueueId, Long>> ofTopic(String topic) {
    permissionChecker.requireTopic(topic, PermissionChecker.GET);
    return progress.ofTopic(topic);
  }

  @Override
  public Map<QueueId, Place> places(String consumerGroup, Set<String> topics) {
    permissionChecker.requireDescribe(Resource.group(consumerGroup));
    return progress.places(consumerGroup, topics);
  }

  @Override
  public void move(String consumerGroup, Map<QueueId, Long> offsets) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.UPDATE);
    for (QueueId queue : offsets.keySet()) {
      permissionChecker.requireTopic(queue.topic(), PermissionChecker.UPDATE);
    }
    offsets.forEach((queue, to) -> retryOffsetGuard.require(consumerGroup, queue, to));
    permissionChecker.runAsAuthor(() -> progress.move(consumerGroup, offsets));
  }

  @Override
  public Map<QueueId, Backlog> backlogOf(String consumerGroup) {
    permissionChecker.requireDescribe(Resource.group(consumerGroup));
    return withoutDeniedTopics(progress.backlogOf(consumerGroup));
  }

  @Override
  public Map<String, Map<QueueId, Backlog>> backlogs() {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return eachWithoutDeniedTopics(progress.backlogs());
  }

  @Override
  public Map<String, Long> waitingForRetry() {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return progress.waitingForRetry();
  }

  @Override
  public void announce(String consumerGroup, String topic, Map<QueueId, Long> offsets) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.UPDATE);
    permissionChecker.requireTopic(topic, PermissionChecker.UPDATE);
    progress.announce(consumerGroup, topic, offsets);
  }
}
