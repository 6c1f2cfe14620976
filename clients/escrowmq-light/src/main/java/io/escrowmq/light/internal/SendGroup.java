package io.escrowmq.light.internal;

import java.util.ArrayList;
import java.util.List;

/**
 * Messages of one topic that leave a {@link SendAccumulator} together. Either none of the messages
 * has an ordering key, and they need one request; or all have one, and they need one request for
 * each queue. Not modified by the accumulator after {@link SendAccumulator#takeReady}.
 */
public final class SendGroup<T extends QueuedSend> {

  final List<T> sends = new ArrayList<>();
  final RecordBatchEncoder.RequestSize size = new RecordBatchEncoder.RequestSize();
  long deadlineNanos;
  long sealedNanos;

  /** The number of messages whose request has ended. Guarded by the accumulator. */
  int ended;

  SendGroup(long deadlineNanos) {
    this.deadlineNanos = deadlineNanos;
  }

  /** Adds a message. Returns false if the message does not fit. */
  boolean tryAdd(T send) {
    if (!size.tryAdd(send)) {
      return false;
    }
    sends.add(send);
    if (send.hasDeadline && send.deadlineNanos - deadlineNanos < 0) {
      deadlineNanos = send.deadlineNanos;
    }
    return true;
  }

  /** Returns the messages; those of one ordering key are in the order in which they were sent. */
  public List<T> sends() {
    return sends;
  }

  /** Returns the earliest deadline of the messages. */
  public long deadlineNanos() {
    return deadlineNanos;
  }
}
