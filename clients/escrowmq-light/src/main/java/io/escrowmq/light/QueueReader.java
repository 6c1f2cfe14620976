package io.escrowmq.light;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.DelayLevels;
import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.MessageView;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.PullReservation;
import io.escrowmq.light.internal.PulledMessages;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.QueueOffsetTracker;
import io.escrowmq.light.internal.SubscriptionFilter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pulls the messages of one queue while the queue is assigned to this member, one request at a time
 * and without a dedicated thread. Thread-safe and non-blocking.
 */
final class QueueReader {

  private static final Logger log = LoggerFactory.getLogger(QueueReader.class);

  private static final int MIN_PULL_BATCH_SIZE = 32;

  /**
   * The reader stops pulling while it is more than this many offsets ahead of the oldest unfinished
   * message.
   */
  private static final int MAX_OFFSET_SPAN = 4_096;

  /**
   * The limit on the messages that all readers of a subscription request together. Each reader gets
   * an equal part, but at least 256 messages, because all readers may pull at once.
   */
  private static final int MAX_REQUESTED_MESSAGES = 65_536;

  private static final long FAILURE_BACKOFF_MS = 1_000;
  private static final long EMPTY_PULL_BACKOFF_MS = 10;
  private static final long LOCK_RETRY_BACKOFF_MS = 200;

  /**
   * How long a reader waits for its listeners after the queue was reassigned. The broker makes the
   * next owner wait at most 2 s for this reader's final offset.
   */
  private static final long HANDOVER_TIMEOUT_MS = 1_500;

  private final ClientContext clientContext;
  private final ListenerPool listenerPool;
  private final QueueOwnership queueOwnership;
  private final Consumer<QueueReader> onIdle;
  private final IntSupplier readerCount;
  private final PullReservation reservation;
  private final QueueOffsetTracker queueOffsetTracker = new QueueOffsetTracker();

  /** True while this reader has too many unfinished messages to pull again. */
  private final AtomicBoolean full = new AtomicBoolean();

  private final AtomicBoolean ending = new AtomicBoolean();
  private final CompletableFuture<Long> ended = new CompletableFuture<>();
  private volatile @Nullable ClientException lastFailure;

  /** The end of the queue according to this reader's first response. */
  private volatile long firstNewOffset = Received.Origin.UNKNOWN_OFFSET;

  /**
   * Creates a reader without starting it.
   *
   * @param onIdle arranges for {@link #pull} to be called when {@link #tryReserve} has succeeded
   * @param readerCount returns the number of the subscription's readers
   */
  QueueReader(
      ClientContext clientContext,
      ListenerPool listenerPool,
      QueueOwnership queueOwnership,
      Consumer<QueueReader> onIdle,
      IntSupplier readerCount) {
    this.readerCount = readerCount;
    this.clientContext = clientContext;
    this.listenerPool = listenerPool;
    this.queueOwnership = queueOwnership;
    this.onIdle = onIdle;
    this.reservation = new PullReservation(listenerPool.prefetchLimiter());
  }

  QueueName queue() {
    return queueOwnership.queue();
  }

  /** Starts at the group's committed offset or, for a broadcast, at the given position. */
  void start(QueueOwnership.StartPosition startPosition) {
    if (!queueOffsetTracker.isClosed()) {
      then(
          queueOwnership.acquire(startPosition),
          offset -> {
            if (offset == ConsumerGroupSpec.NO_OFFSET) { // the previous owner still holds the lock
              clientContext.schedule(LOCK_RETRY_BACKOFF_MS, () -> start(startPosition));
            } else if (queueOffsetTracker.fetched(
                new QueueOffsetTracker.Fetch(List.of()), offset)) {
              next();
            }
          },
          () -> start(startPosition));
    }
  }

  boolean hasStarted() {
    return queueOffsetTracker.next() != ConsumerGroupSpec.NO_OFFSET;
  }

  private void next() {
    full.set(true);
    pullIfAllowed();
  }

  /**
   * Pulls again, unless too many fetched messages are unfinished. With ordered consumption, all
   * fetched messages must be finished first, because a second pull could be processed by another
   * thread at the same time.
   */
  private void pullIfAllowed() {
    if (full.get()
        && queueOffsetTracker.span() <= (isOrdered() ? 0 : MAX_OFFSET_SPAN)
        && full.compareAndSet(true, false)) {
      onIdle.accept(this);
    }
  }

  /** Reserves memory for the next pull. Returns false if the pull must wait. */
  boolean tryReserve() {
    return reservation.tryAcquire(clientContext.clock().nanos());
  }

  void pull() {
    if (queueOffsetTracker.isClosed()) {
      reservation.release();
    } else {
      int share =
          Math.max(
              Listening.MAX_POP_BATCH_SIZE,
              MAX_REQUESTED_MESSAGES / Math.max(1, readerCount.getAsInt()));
      int count =
          Math.max(
              Math.max(MIN_PULL_BATCH_SIZE, listenerPool.batchSize()),
              Math.min(share, listenerPool.demand()));
      // After a failure, request single messages, so that the broker unpacks and verifies the data.
      // The failure may have been caused by a damaged record batch.
      boolean recordBatches = lastFailure == null;
      then(
          queueOwnership
              .pull(queueOffsetTracker, count, recordBatches, reservation.allowsLongPoll())
              .thenApply(response -> handleResponse(response, count))
              .whenComplete((pauseMs, failure) -> {
                reservation.release();
                listenerPool.signalCapacity();
              }),
          pauseMs -> scheduleNext(pauseMs),
          this::next);
    }
  }

  private void scheduleNext(long pauseMs) {
    if (pauseMs == 0) {
      next();
    } else {
      clientContext.schedule(pauseMs, this::next);
    }
  }

  /**
   * Passes the pulled messages to the listener pool and returns the delay before the next pull, in
   * milliseconds.
   */
  private long handleResponse(InboundFrame response, int requested) {
    long end = response.number("nextBeginOffset");
    queueOwnership.onPulled(response);
    if (response.code() == ProtocolCodes.OFFSET_MOVED && end < queueOffsetTracker.next()) {
      log.warn(
          "{} is rewinding to offset {} of {}, because the offsets were reset or the broker's store went back in time",
          listenerPool,
          end,
          queue());
      moveTo(Math.min(end, queueOffsetTracker.committableOffset()));
      return 0;
    }
    SubscriptionFilter subscriptionFilter =
        listenerPool.listening().consumerGroupSpec().filterFor(queue().topic());
    PulledMessages pulled =
        response.code() == ProtocolCodes.SUCCESS
            ? PulledMessages.decode(
                response.body(), queueOffsetTracker.next(), end, requested, readerCount.getAsInt())
            : new PulledMessages(new ArrayList<>(), end, 0);
    boolean backlog = pulled.endOffset() < readQueueEnd(response);
    if (!reservation.onResponse(pulled.sizeBytes(), backlog)) {
      return 0;
    }
    List<MessageView> messages = pulled.messages();
    if (!subscriptionFilter.isAll()) {
      messages.removeIf(message -> !subscriptionFilter.accepts(message));
    }
    QueueOffsetTracker.Fetch fetch = new QueueOffsetTracker.Fetch(messages);
    if (queueOffsetTracker.fetched(fetch, pulled.endOffset()) && !messages.isEmpty()) {
      listenerPool.acceptPulled(new Pull(messages, fetch), pulled.sizeBytes());
    }
    return response.code() == ProtocolCodes.NOT_FOUND ? EMPTY_PULL_BACKOFF_MS : 0;
  }

  /** Returns the end of the queue, or -1 if the response lacks it, and remembers the first. */
  private long readQueueEnd(InboundFrame response) {
    long end = response.fields().containsKey("maxOffset") ? response.number("maxOffset") : -1;
    // The response to a failed or early pull may have the default 0.
    if (end > 0 && firstNewOffset == Received.Origin.UNKNOWN_OFFSET) {
      firstNewOffset = end;
    }
    return end;
  }

  private <T> void then(CompletableFuture<T> request, Consumer<T> next, Runnable retry) {
    ClientFutures.whenComplete(
        request,
        (value, failure) -> {
          if (failure != null && lastFailure == null && !queueOffsetTracker.isClosed()) {
            log.warn("{}; retrying every second", failure.getMessage());
          }
          lastFailure = failure;
          if (value == null) {
            clientContext.schedule(FAILURE_BACKOFF_MS, retry);
          } else {
            next.accept(value);
          }
        });
  }

  Optional<ClientException> lastFailure() {
    return Optional.ofNullable(queueOffsetTracker.isClosed() ? null : lastFailure);
  }

  /** Renews the lock and commits the offset when due. Called on the timer thread. */
  void tick(long nowNanos) {
    reservation.releaseIfExpired(nowNanos);
    if (hasStarted() && !ending.get()) {
      queueOwnership.renewIfDue(nowNanos);
      if (!queueOwnership.isSafe()) {
        close();
      } else if (!queueOffsetTracker.isClosed()) {
        // A closed reader skips the periodic commit, which the broker would mistake for the
        // reader's final commit.
        queueOwnership.commitIfDue(queueOffsetTracker.committableOffset(), nowNanos);
      }
    }
  }

  /**
   * Closes the reader, so that no further message is passed to a listener. The reader ends when the
   * listeners have finished their current messages.
   */
  void close() {
    queueOffsetTracker.close();
    endIfIdle();
  }

  /**
   * Closes the reader because the queue was reassigned. Unless consumption is ordered, the reader
   * ends after {@code HANDOVER_TIMEOUT_MS} even if listeners are still running.
   */
  void handOver() {
    if (queueOffsetTracker.close() && !isOrdered()) {
      clientContext.schedule(HANDOVER_TIMEOUT_MS, this::end);
    }
    endIfIdle();
  }

  /** Ends the reader, so that the queue's next reader starts at this offset. */
  void moveTo(long offset) {
    queueOffsetTracker.moveTo(offset);
    if (isOrdered()) {
      endIfIdle();
    } else {
      end();
    }
  }

  private void endIfIdle() {
    if (queueOffsetTracker.isClosed() && queueOffsetTracker.isIdle()) {
      end();
    }
  }

  /** Ends the reader without waiting for listeners. */
  void end() {
    queueOffsetTracker.close();
    reservation.release();
    if (ending.compareAndSet(false, true)) {
      long done = queueOffsetTracker.committableOffset();
      ClientFutures.whenComplete(
          queueOwnership.release(done, queueOffsetTracker.isIdle()),
          (result, failure) -> ended.complete(done));
    }
  }

  /** Returns a future that completes with the final offset when the reader has ended. */
  CompletableFuture<Long> ended() {
    return ended;
  }

  private boolean isOrdered() {
    return listenerPool.listening().isOrdered();
  }

  /** The messages of one pull. */
  private final class Pull implements BulkListenerJob.Source {
    private final List<MessageView> messages;
    private final QueueOffsetTracker.Fetch fetch;
    private final Received.Origin origin =
        new Received.Origin(clientContext, queueOwnership.broker(), isOrdered(), firstNewOffset);

    Pull(List<MessageView> messages, QueueOffsetTracker.Fetch fetch) {
      this.messages = messages;
      this.fetch = fetch;
    }

    @Override
    public List<MessageView> messages() {
      return messages;
    }

    @Override
    public Received.Origin origin() {
      return origin;
    }

    @Override
    public List<InFlightMessage> inFlight(int from, int to, boolean begun) {
      List<InFlightMessage> range = new ArrayList<>(to - from);
      for (int index = from; index < to; index++) {
        range.add(new PulledMessage(messages.get(index), fetch, index, begun));
      }
      if (begun) {
        queueOffsetTracker.addRunning(range.size());
      }
      return range;
    }

    @Override
    public boolean begin() {
      return queueOffsetTracker.begin();
    }

    @Override
    public boolean isOpen() {
      return !queueOffsetTracker.isClosed();
    }

    @Override
    public void finish(int from, int to) {
      for (int index = from; index < to; index++) {
        fetch.finish(index);
      }
    }

    @Override
    public void end() {
      queueOffsetTracker.end();
      endIfIdle();
      pullIfAllowed();
    }
  }

  /**
   * A message pulled from this queue. Success only advances the committed offset; a failed message
   * is sent back to the broker.
   */
  private final class PulledMessage implements InFlightMessage {
    private final MessageView message;
    private final QueueOffsetTracker.Fetch fetch;
    private final int index;
    private boolean begun;

    PulledMessage(MessageView message, QueueOffsetTracker.Fetch fetch, int index, boolean begun) {
      this.message = message;
      this.fetch = fetch;
      this.index = index;
      this.begun = begun;
    }

    @Override
    public MessageView message() {
      return message;
    }

    @Override
    public ServerChannel broker() {
      return queueOwnership.broker();
    }

    @Override
    public long firstNewOffset() {
      return firstNewOffset;
    }

    @Override
    public boolean isValid() {
      return queueOwnership.isSafe() && !queueOffsetTracker.isClosed();
    }

    @Override
    public boolean begin() {
      if (begun) {
        return isValid();
      }
      begun = queueOwnership.isSafe() && queueOffsetTracker.begin();
      return begun;
    }

    @Override
    public void beforeSendBack() {
      queueOwnership.beforeSendBack(message.offset());
    }

    @Override
    public void acknowledge() {
      fetch.finish(index);
      queueOffsetTracker.end();
      endIfIdle();
      listenerPool.unsettled().decrementAndGet();
      pullIfAllowed();
    }

    /**
     * Drops the message and closes the reader, because the committed offset cannot advance past an
     * unprocessed message. The queue's next reader fetches the message again.
     */
    @Override
    public void drop() {
      if (begun) {
        queueOffsetTracker.end();
      }
      close();
      listenerPool.unsettled().decrementAndGet();
    }

    @Override
    public boolean retryLater(int attempt, Optional<Duration> pause, FailureSummary failure) {
      boolean taken =
          listenerPool.sendBack(
              this, pause.map(DelayLevels::of).orElse(DelayLevels.DEFAULT), attempt, failure);
      if (taken) {
        acknowledge();
      }
      return taken;
    }
  }
}
