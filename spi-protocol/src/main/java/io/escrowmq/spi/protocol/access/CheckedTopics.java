package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TopicServices;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.ResourceType;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Optional;

record CheckedTopics(
    BrokerServices broker, TopicServices topics, PermissionChecker permissionChecker)
    implements TopicServices {

  /** Allowed for every authenticated user, like {@link CheckedRoutes#of}. */
  @Override
  public Optional<TopicConfig> route(String topic) {
    Principal _ = permissionChecker.user();
    return topics.route(topic);
  }

  @Override
  public Optional<TopicConfig> configured(String topic) {
    permissionChecker.requireTopic(topic, PermissionChecker.DESCRIBE);
    return topics.configured(topic);
  }

  @Override
  public void createOrUpdate(TopicConfig topic) {
    permissionChecker.requireToChangeTopic(broker, topic.name());
    topics.createOrUpdate(topic);
  }

  @Override
  public List<TopicConfig> list() {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return topics.list();
  }

  @Override
  public void requireToSend(String topic) {
    Resource target = Resource.topic(topic);
    if (!permissionChecker.allowsByRole(Role.OPERATE, new Need(target, PermissionChecker.PUB))) {
      // Any consumer of a group may send messages back to the group's retry topic.
      permissionChecker.require(
          target,
          target.type() == ResourceType.GROUP ? PermissionChecker.SUB : PermissionChecker.PUB);
    }
  }

  @Override
  public void delete(String topic) {
    permissionChecker.requireToDeleteTopic(broker, topic);
    topics.delete(topic);
  }

  @Override
  public TopicChanges changes() {
    return new TopicChanges() {
      @Override
      public Effect previewUpdate(TopicConfig topic) {
        permissionChecker.requireToChangeTopic(broker, topic.name());
        return topics.changes().previewUpdate(topic);
      }

      @Override
      public Effect update(TopicConfig topic, long maxUnread) {
        permissionChecker.requireToChangeTopic(broker, topic.name());
        return topics.changes().update(topic, maxUnread);
      }

      @Override
      public Effect previewDeletion(String topic) {
        permissionChecker.requireToDeleteTopic(broker, topic);
        return topics.changes().previewDeletion(topic);
      }

      @Override
      public Effect delete(String topic, long maxUnread) {
        permissionChecker.requireToDeleteTopic(broker, topic);
        return topics.changes().delete(topic, maxUnread);
      }
    };
  }

  @Override
  public Optional<TopicLayout> layout(String topic) {
    Principal _ = permissionChecker.user();
    return topics.layout(topic);
  }
}
