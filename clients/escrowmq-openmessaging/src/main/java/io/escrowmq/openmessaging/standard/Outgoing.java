package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.Draft;
import io.escrowmq.openmessaging.core.Placement;

/** A message as the server gets it, and the partition that it wants. */
record Outgoing(Draft message, Placement placement) {

  /** Whether it can be stored together with others. */
  boolean fitsInBatch() {
    return placement.equals(Placement.ANYWHERE) && message.property(Draft.DELAY) == null;
  }
}
