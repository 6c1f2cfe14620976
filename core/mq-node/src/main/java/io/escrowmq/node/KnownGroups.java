package io.escrowmq.node;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.protocol.ReadRules;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** What a name server knows of consumer groups: how each is configured, and nothing else. */
record KnownGroups(Function<String, Optional<GroupConfig>> group, Supplier<BrokerException> refusal)
    implements GroupDirectory {

  @Override
  public Optional<GroupConfig> find(String consumerGroup) {
    return group.apply(consumerGroup);
  }

  @Override
  public List<GroupConfig> list() {
    throw refusal.get();
  }

  @Override
  public void createOrUpdate(GroupConfig config) {
    throw refusal.get();
  }

  @Override
  public void delete(String consumerGroup, boolean withOffsets) {
    throw refusal.get();
  }

  @Override
  public List<Consumer> consumers(String consumerGroup) {
    throw refusal.get();
  }

  @Override
  public Map<String, List<Producer>> producers() {
    throw refusal.get();
  }

  @Override
  public GroupProgress progress() {
    throw refusal.get();
  }

  @Override
  public ReadRules readRules() {
    throw refusal.get();
  }
}
