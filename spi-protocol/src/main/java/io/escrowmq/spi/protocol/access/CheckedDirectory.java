package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.protocol.ReadRules;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks one caller's permissions on group administration.
 */
record CheckedDirectory(BrokerServices broker, GroupDirectory groups, Access access)
    implements GroupDirectory {

  @Override
  public List<GroupConfig> list() {
    access.requireCluster(Access.LIST);
    return groups.list();
  }

  @Override
  public Optional<GroupConfig> find(String consumerGroup) {
    access.requireGroup(consumerGroup, Access.LOOK);
    return groups.find(consumerGroup);
  }

  @Override
  public void createOrUpdate(GroupConfig group) {
    access.requireGroup(group.name(), Access.CREATE_OR_UPDATE);
    groups.createOrUpdate(group);
  }

  @Override
  public void delete(String consumerGroup, boolean withOffsets) {
    access.requireGroup(consumerGroup, Access.DELETE);
    new FailedMessages(broker, access).requireToDelete(consumerGroup);
    groups.delete(consumerGroup, withOffsets);
  }

  @Override
  public List<Consumer> consumers(String consumerGroup) {
    access.requireGroup(consumerGroup, Access.LOOK);
    return groups.consumers(consumerGroup);
  }

  @Override
  public List<String> consuming(String topic) {
    access.requireTopic(topic, Access.GET);
    return groups.consuming(topic);
  }

  @Override
  public Map<String, List<Producer>> producers() {
    access.requireCluster(Access.GET);
    return groups.producers();
  }

  @Override
  public GroupProgress progress() {
    return new CheckedProgress(groups.progress(), access, new Skips(broker.offsets(), access));
  }

  @Override
  public ReadRules readRules() {
    return new CheckedReadRules(groups.readRules(), access);
  }
}
