package io.escrowmq.http.api;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import org.jspecify.annotations.Nullable;

/** The rule for receiving in order, which the HTTP port and the REST API share. Stateless. */
public final class ReceiveOrder {
  private ReceiveOrder() {}

  /** Returns the consumer's choice, or the group's setting if the consumer states none. */
  public static boolean isOrdered(BrokerServices services, String group, @Nullable Boolean stated) {
    if (stated != null) {
      return stated;
    }
    // Without the permission, the receive itself gives the better error.
    return services.authority().allows(new Need(Resource.group(group), Action.SUB))
        && services.operations().groups().find(group).filter(GroupConfig::ordered).isPresent();
  }
}
