package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.protocol.security.Resource;
import java.util.List;
import java.util.Optional;

/**
 * Checks one caller's permissions on the pop and pull modes of groups.
 */
record CheckedModes(RequestModes modes, Access access) implements RequestModes {

  @Override
  public Optional<Mode> find(String consumerGroup, String topic) {
    access.requireTopic(topic, Access.LOOK);
    access.requireGroup(consumerGroup, Access.LOOK);
    return modes.find(consumerGroup, topic);
  }

  @Override
  public List<Mode> all() {
    access.requireCluster(Access.GET);
    return modes.all();
  }

  @Override
  public void set(Mode mode) {
    access.requireGroup(mode.consumerGroup(), Access.UPDATE);
    access.requireNotDenied(Resource.topic(mode.topic()), Access.UPDATE);
    modes.set(mode);
  }
}
