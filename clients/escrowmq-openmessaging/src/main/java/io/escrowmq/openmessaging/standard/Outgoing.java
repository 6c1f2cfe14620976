package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.Draft;
import io.escrowmq.openmessaging.core.Placement;

/**
 * A message to be sent, with its partition selector.
 */
record Outgoing(Draft message, Placement placement) {

  /**
   * Whether the message can be sent in a batch.
   */
  boolean fitsInBatch() {
    return placement.equals(Placement.ANYWHERE) && message.property(Draft.DELAY) == null;
  }
}
