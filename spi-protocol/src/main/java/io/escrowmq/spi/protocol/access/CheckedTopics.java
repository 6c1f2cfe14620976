package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TopicServices;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.ResourceType;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Optional;

record CheckedTopics(BrokerServices broker, TopicServices topics, Access access)
    implements TopicServices {

  /**
   * Allowed for every authenticated user, like {@link CheckedRoutes#of}.
   */
  @Override
  public Optional<TopicConfig> route(String topic) {
    Principal _ = access.user();
    return topics.route(topic);
  }

  @Override
  public Optional<TopicConfig> configured(String topic) {
    access.requireTopic(topic, Access.LOOK);
    return topics.configured(topic);
  }

  @Override
  public void createOrUpdate(TopicConfig topic) {
    access.requireTopic(topic.name(), Access.CREATE);
    // Settings such as the retention also affect the topic's messages.
    new FailedMessages(broker, access).require(topic.name(), Access.UPDATE);
    topics.createOrUpdate(topic);
  }

  @Override
  public List<TopicConfig> list() {
    access.requireCluster(Access.LIST);
    return topics.list();
  }

  @Override
  public void requireToSend(String topic) {
    Resource target = Resource.topic(topic);
    if (!access.allowsByHand(Role.OPERATE, new Need(target, Access.PUB))) {
      // Any consumer of a group may send messages back to the group's retry topic.
      access.require(target, target.type() == ResourceType.GROUP ? Access.SUB : Access.PUB);
    }
  }

  @Override
  public void delete(String topic) {
    access.requireTopic(topic, Access.DELETE);
    new FailedMessages(broker, access).require(topic, Access.DELETE);
    topics.delete(topic);
  }
}
