package io.openmessaging.escrow;

import io.escrowmq.openmessaging.pubsub.EscrowAccessPoint;
import java.util.Properties;

/** The class that {@code OMS.builder().driver("escrow")} makes, by its name. */
public final class MessagingAccessPointImpl extends EscrowAccessPoint {

  /** With what the application gave to the builder. */
  public MessagingAccessPointImpl(Properties attributes) {
    super(attributes);
  }
}
