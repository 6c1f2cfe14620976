package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.DriverMessageDraft;
import io.escrowmq.openmessaging.core.PartitionSelector;

/** A message to be sent, with its partition selector. */
record AddressedMessage(DriverMessageDraft message, PartitionSelector partitionSelector) {

  /** Whether the message can be sent in a batch. */
  boolean fitsInBatch() {
    return partitionSelector.equals(PartitionSelector.ANYWHERE)
        && message.property(DriverMessageDraft.DELAY) == null;
  }
}
