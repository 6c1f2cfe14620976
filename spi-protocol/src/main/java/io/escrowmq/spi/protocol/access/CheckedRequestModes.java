package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.protocol.security.Resource;
import java.util.List;
import java.util.Optional;

/** Checks one caller's permissions on the pop and pull modes of groups. */
record CheckedRequestModes(RequestModes modes, PermissionChecker permissionChecker)
    implements RequestModes {

  @Override
  public Optional<Mode> find(String consumerGroup, String topic) {
    permissionChecker.requireTopicAndGroup(topic, consumerGroup, PermissionChecker.DESCRIBE);
    return modes.find(consumerGroup, topic);
  }

  @Override
  public List<Mode> all() {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return modes.all();
  }

  @Override
  public void set(Mode mode) {
    permissionChecker.requireGroup(mode.consumerGroup(), PermissionChecker.UPDATE);
    permissionChecker.requireNotDenied(Resource.topic(mode.topic()), PermissionChecker.UPDATE);
    modes.set(mode);
  }
}
