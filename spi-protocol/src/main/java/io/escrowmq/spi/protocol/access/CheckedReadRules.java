package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.ReadRules;
import io.escrowmq.spi.protocol.security.Resource;
import java.util.Set;

record CheckedReadRules(ReadRules rules, PermissionChecker permissionChecker) implements ReadRules {

  @Override
  public Set<String> forbidden(String consumerGroup) {
    permissionChecker.requireDescribe(Resource.group(consumerGroup));
    return rules.forbidden(consumerGroup);
  }

  @Override
  public void forbid(String consumerGroup, String topic, boolean forbidden) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.UPDATE);
    permissionChecker.requireTopic(topic, PermissionChecker.UPDATE);
    rules.forbid(consumerGroup, topic, forbidden);
  }
}
