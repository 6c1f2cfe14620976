package io.escrowmq.broker.pop;

import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.runtime.WaitingRequest;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopAnswer.Status;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import java.util.ArrayList;
import java.util.List;

/**
 * A POP request in progress, which is either reading queues or parked. Only the thread that has
 * claimed the request may access the results collected so far.
 */
final class PendingPop extends WaitingRequest<PopAnswer> {
  final PopRequest request;
  final MessageFilter filter;
  final Kind kind;

  /**
   * The topic's count of wake-up events ({@code PopWaiters.events}) at the time the request was
   * parked.
   */
  volatile long eventsWhenParked;

  private volatile Progress progress = new Progress(new PopLease(0, 0, 0));

  enum Kind {
    /** Leases and returns messages. */
    POP,
    /** Returns messages without leasing them. */
    PEEK,
    /** Reports only whether messages are available. */
    CHECK_AVAILABLE
  }

  /** The results collected in the current pass over the queues. */
  static final class Progress {
    final PopLease lease;
    final List<Message> messages = new ArrayList<>();
    final List<MessageBatch> sources = new ArrayList<>();
    long bytes;
    long remaining;
    boolean unfinished;
    boolean full;
    boolean alone;

    Progress(PopLease lease) {
      this.lease = lease;
    }

    void add(QueuePopResult result) {
      messages.addAll(result.messages());
      sources.addAll(result.sources());
      remaining += result.remaining();
      unfinished |= result.unfinished();
      full |= result.full();
      alone |= result.alone();
      bytes += result.messages().stream().mapToLong(Message::size).sum();
    }
  }

  PendingPop(PopRequest request, MessageFilter filter, Kind kind, long deadlineNanos) {
    super(deadlineNanos);
    this.request = request;
    this.filter = filter;
    this.kind = kind;
  }

  Progress begin(PopLease lease) {
    progress.sources.forEach(MessageBatch::close);
    Progress begun = new Progress(lease);
    progress = begun;
    return begun;
  }

  void end(Status status) {
    Progress found = progress;
    PopLease lease =
        new PopLease(
            found.lease.popTimeMs(),
            found.lease.invisibleMs(),
            found.lease.generation(),
            found.alone);
    PopAnswer made = new PopAnswer(status, found.messages, lease, found.remaining, found.sources);
    if (!end(made)) {
      made.close();
    }
  }

  @Override
  public void failed(Throwable failure) {
    progress.sources.forEach(MessageBatch::close);
    super.failed(failure);
  }
}
