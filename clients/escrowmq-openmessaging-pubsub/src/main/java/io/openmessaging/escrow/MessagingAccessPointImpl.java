package io.openmessaging.escrow;

import io.escrowmq.openmessaging.pubsub.EscrowAccessPoint;
import java.util.Properties;

/** The class that {@code OMS.builder().driver("escrow")} instantiates by name. */
public final class MessagingAccessPointImpl extends EscrowAccessPoint {

  /** Creates an access point with the attributes that the application passed to the builder. */
  public MessagingAccessPointImpl(Properties attributes) {
    super(attributes);
  }
}
