package io.escrowmq.http.api;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;

/** The rule for receiving in order, which the HTTP port and the REST API share. Stateless. */
public final class ReceiveOrder {
  private ReceiveOrder() {}

  /** Whether the group's configuration demands order, whatever the consumer asks for. */
  public static boolean isRequired(BrokerServices services, String group) {
    // Without the permission, the receive itself gives the better error.
    return services.authority().allows(new Need(Resource.group(group), Action.SUB))
        && services.operations().groups().find(group).filter(GroupConfig::ordered).isPresent();
  }
}
