package io.openmessaging.escrow;

import io.escrowmq.openmessaging.standard.EscrowAccessPoint;
import io.openmessaging.KeyValue;

/** The class that {@code OMS.getMessagingAccessPoint("oms:escrow://...")} instantiates by name. */
public final class MessagingAccessPointImpl extends EscrowAccessPoint {

  /**
   * Creates an access point from the parts of the URL and the attributes that the application
   * added.
   */
  public MessagingAccessPointImpl(KeyValue attributes) {
    super(attributes);
  }
}
