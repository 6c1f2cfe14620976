package io.escrowmq.light.internal.receiving;

/** A message, or a range of messages, that waits for a listener thread. */
abstract sealed class DispatchEntry permits Delivery, MessageRange {

  /** The place in the order of arrival. */
  long sequence;
}
