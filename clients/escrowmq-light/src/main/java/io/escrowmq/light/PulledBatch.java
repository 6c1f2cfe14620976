package io.escrowmq.light;

import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.light.internal.MessageView;
import io.escrowmq.light.internal.QueueOffsetTracker;
import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.light.internal.receiving.FetchedBatch;
import io.escrowmq.light.internal.receiving.MessageLease;
import io.escrowmq.light.internal.receiving.MessageRange;
import io.escrowmq.light.internal.receiving.OrderScope;
import io.escrowmq.light.internal.receiving.ProgressReporter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The messages of one pull response, on their way to the listener. */
final class PulledBatch implements MessageRange.Pull<InFlightMessage> {

  private final QueueReader reader;
  private final ListenerPool pool;
  private final List<MessageView> messages;
  private final Received.Origin origin;
  private final boolean alone;
  private final FetchedBatch batch;
  private final QueueOffsetTracker.Fetch progress;

  /** The scope of each message, or null if no message has one. */
  private final @Nullable OrderScope @Nullable [] scopes;

  PulledBatch(
      QueueReader reader,
      ListenerPool pool,
      List<MessageView> messages,
      int bytes,
      Received.Origin origin,
      InboundFrame response) {
    this.alone = response.field("alone").equals("true");
    this.reader = reader;
    this.pool = pool;
    this.messages = messages;
    this.origin = origin;
    this.batch = new FetchedBatch(messages.size(), bytes, origin.clientContext().clock().nanos());
    this.progress = new QueueOffsetTracker.Fetch(messages);
    @Nullable OrderScope[] found = null;
    for (int index = 0; index < messages.size(); index++) {
      OrderScope scope = pool.invoker().scopeOf(messages.get(index), origin.broker());
      if (scope != null) {
        found = found == null ? new OrderScope[messages.size()] : found;
        found[index] = scope;
      }
    }
    this.scopes = found;
    if (!messages.isEmpty()) {
      pool.prefetchLimiter().onFetched(messages.size(), bytes);
    }
  }

  QueueOffsetTracker.Fetch progress() {
    return progress;
  }

  /** Whether all messages share the order of their queue. */
  boolean isSerial() {
    return scopes != null && Arrays.stream(scopes).allMatch(it -> it != null && it.key().isEmpty());
  }

  /** Passes messages without leases to the pool. */
  void accept() {
    ListenerOptions options = pool.options();
    boolean alike =
        !options.separatesRequests() || messages.stream().noneMatch(options::needsOwnCall);
    ProgressReporter reporter = reader.reporter();
    pool.lock()
        .run(() -> {
          boolean mayOvertake = reporter != null && reporter.hasStoppedKeys();
          if (alone || !alike || mayOvertake || !pool.acceptAsRanges(this, scopes != null)) {
            pool.accept(
                IntStream.range(0, count()).mapToObj(it -> delivery(it, scope(it))).toList());
          }
        });
  }

  /**
   * Passes leased messages to the pool. The caller holds the lock.
   *
   * @param fit false to give the messages back, because the memory is used up
   */
  void acceptLeased(ProgressReporter reporter, boolean fit) {
    SubscriptionFilter filter =
        pool.listening().consumerGroupSpec().filterFor(reader.queue().topic());
    List<InFlightMessage> accepted = new ArrayList<>(count());
    for (int index = 0; index < count(); index++) {
      MessageLease lease = reporter.onLeased(messages.get(index), null, batch.fetchedNanos());
      if (lease == null) {
        continue;
      }
      InFlightMessage message = delivery(index, scope(index));
      message.setLease(lease);
      if (!filter.accepts(message.message())) {
        reporter.finish(lease, true);
      } else if (fit && reader.isOpen()) {
        accepted.add(message);
      } else {
        reader.giveBack(message);
      }
    }
    pool.accept(accepted);
  }

  @Override
  public int count() {
    return messages.size();
  }

  @Override
  public FetchedBatch batch() {
    return batch;
  }

  @Override
  public Object source() {
    return reader;
  }

  @Override
  public @Nullable OrderScope scope(int index) {
    return scopes == null ? null : scopes[index];
  }

  @Override
  public InFlightMessage delivery(int index, @Nullable OrderScope scope) {
    return new PulledMessage(this, index, scope);
  }

  @Override
  public boolean isOpen() {
    return reader.isOpen();
  }

  @Override
  public void call(int[] indexes, int from, int to) throws Exception {
    ListenerInvoker invoker = pool.invoker();
    if (to - from == 1) {
      invoker.call(List.of(invoker.received(messages.get(indexes[from]), origin)));
      return;
    }
    List<Received> received = new ArrayList<>(to - from);
    for (int at = from; at < to; at++) {
      received.add(invoker.received(messages.get(indexes[at]), origin));
    }
    invoker.call(Collections.unmodifiableList(received));
  }

  @Override
  public void finish(int index) {
    progress.finish(index);
  }

  @Override
  public void onRangeEnded() {
    reader.onProgress();
  }

  /**
   * A pulled message, whose prompt success only advances the reader's position. The class is
   * static, so that a message that waits does not keep the other messages of its pull in memory.
   */
  private static final class PulledMessage extends InFlightMessage {
    private final QueueReader reader;
    private final QueueOffsetTracker.Fetch progress;
    private final int index;

    PulledMessage(PulledBatch pull, int index, @Nullable OrderScope scope) {
      super(pull.messages.get(index), scope, pull.batch, pull.origin, pull.reader.reporter());
      this.reader = pull.reader;
      this.progress = pull.progress;
      this.index = index;
      setAlone(pull.alone);
    }

    @Override
    public Object source() {
      return reader;
    }

    @Override
    public boolean isValid(long nowNanos) {
      MessageLease lease = lease();
      return reader.isOpen()
          && reader.ownership().isSafe()
          && (lease == null || lease.isValid(nowNanos));
    }

    @Override
    void beforeSendBack() {
      reader.ownership().beforeSendBack(message().offset());
    }

    @Override
    protected void acknowledge(boolean awaited) {
      MessageLease lease = lease();
      if (lease != null) {
        Objects.requireNonNull(reader.reporter()).finish(lease, awaited || !reader.isOpen());
      }
      progress.finish(index);
      reader.onProgress();
    }

    @Override
    protected void giveBack() {
      reader.giveBack(this);
    }

    @Override
    protected void onReported() {
      beforeSendBack();
      progress.finish(index);
      reader.onProgress();
    }

    @Override
    protected boolean holdsUpReader() {
      return reader.isTooFarAhead();
    }
  }
}
