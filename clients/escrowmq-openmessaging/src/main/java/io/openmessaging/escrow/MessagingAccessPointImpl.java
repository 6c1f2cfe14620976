package io.openmessaging.escrow;

import io.escrowmq.openmessaging.standard.EscrowAccessPoint;
import io.openmessaging.KeyValue;

/** The class that {@code OMS.getMessagingAccessPoint("oms:escrow://...")} makes, by its name. */
public final class MessagingAccessPointImpl extends EscrowAccessPoint {

  /** With the parts of the address, and what the application added. */
  public MessagingAccessPointImpl(KeyValue attributes) {
    super(attributes);
  }
}
