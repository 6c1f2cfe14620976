package io.escrowmq.light.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Messages of one topic that leave a {@link SendAccumulator} together. Either none of the messages
 * has an ordering key, and they need one request; or all have one, and they need at least one
 * request for each queue. Not modified by the accumulator after {@link SendAccumulator#takeReady}.
 */
public final class SendGroup<T extends QueuedSend> {

  /**
   * The capacity of a group with ordering keys, in full requests. Such a group is divided among the
   * topic's queues, and a small request costs a replicated shard almost as much as a large one.
   */
  private static final int MAX_KEYED_REQUESTS = 8;

  final List<T> sends = new ArrayList<>();
  private RecordBatchEncoder.RequestSize size = new RecordBatchEncoder.RequestSize();
  private int requests = 1;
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
      if (send.orderingKey == null || requests == MAX_KEYED_REQUESTS) {
        return false;
      }
      requests++;
      size = new RecordBatchEncoder.RequestSize();
      size.tryAdd(send);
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

  /**
   * Divides this group's messages of one queue into requests. The messages of an ordering key are
   * adjacent and fit into one request, and they stay together.
   */
  public List<List<T>> requestsOf(List<T> ofQueue) {
    if (requests == 1) {
      return List.of(ofQueue);
    }
    List<List<T>> all = new ArrayList<>();
    for (int from = 0; from < ofQueue.size(); ) {
      int end = endOfRequest(ofQueue, from);
      all.add(ofQueue.subList(from, end));
      from = end;
    }
    return all;
  }

  private int endOfRequest(List<T> ofQueue, int from) {
    RecordBatchEncoder.RequestSize request = new RecordBatchEncoder.RequestSize();
    int end = from;
    while (end < ofQueue.size() && request.tryAdd(ofQueue.get(end))) {
      end++;
    }
    while (end < ofQueue.size()
        && Objects.equals(ofQueue.get(end).orderingKey, ofQueue.get(end - 1).orderingKey)) {
      end--;
    }
    return end;
  }

  /** Returns the earliest deadline of the messages. */
  public long deadlineNanos() {
    return deadlineNanos;
  }
}
