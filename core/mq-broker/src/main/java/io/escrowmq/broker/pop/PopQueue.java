package io.escrowmq.broker.pop;

import io.escrowmq.broker.offsets.DeliveryOrder;
import io.escrowmq.broker.offsets.GroupCursor;
import io.escrowmq.broker.offsets.MessageLease;
import io.escrowmq.broker.offsets.OffsetRange;
import io.escrowmq.broker.offsets.PopQueueState;
import io.escrowmq.broker.offsets.PopStateStore;
import io.escrowmq.broker.offsets.SkipRequest;
import io.escrowmq.broker.offsets.StartOffsets;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.OverdueWrites;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.readers.ReaderOptions;
import io.escrowmq.spi.storage.LateOutcome;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Manages one group's POP consumption of one queue. All state changes run in the rounds of a {@link
 * GroupCommitExecutor}: the state is changed in memory and written as one batch, and only then are
 * the requests completed. If a write fails, the state is discarded and reloaded from the store once
 * the write's outcome is known. Thread-safe.
 */
final class PopQueue implements GroupCursor.PopRounds {

  private static final int MAX_EXPIRED_PER_TICK = 256;
  private static final long FAILURE_BACKOFF_MS = 5_000;

  private final GroupCursor cursor;
  private final String group;
  private final QueueId queue;
  private final BrokerSettings settings;
  private final Storage storage;
  private final BrokerRuntime runtime;
  private final StartOffsets startOffsets;
  private final ReadChecks checks;
  private final PopWaiters waiters;
  private final PopCounters counters;
  private final QueueReader reader;
  private final RedeliveryReader redeliveries;
  private final GroupCommitExecutor executor;
  private final Round round;
  private volatile DrainedHint drainedHint = DrainedHint.NOT_DRAINED;
  private volatile PullHint pullHint = PullHint.EMPTY;
  private volatile long failingUntilMs = Long.MIN_VALUE;

  PopQueue(
      GroupCursor cursor,
      PopStateStore store,
      QueueReader reader,
      RedeliveryReader redeliveries,
      StartOffsets startOffsets,
      BrokerSettings settings,
      Storage storage,
      BrokerRuntime runtime,
      ReadChecks checks,
      PopWaiters waiters,
      PopCounters counters) {
    this.cursor = cursor;
    this.group = cursor.group();
    this.queue = cursor.queue();
    this.reader = reader;
    this.redeliveries = redeliveries;
    this.startOffsets = startOffsets;
    this.settings = settings;
    this.storage = storage;
    this.runtime = runtime;
    this.checks = checks;
    this.waiters = waiters;
    this.counters = counters;
    this.round = new Round(store);
    this.executor = new GroupCommitExecutor(runtime.workers(), round);
  }

  /** Whether this is the group's queue of {@link ResentMessages} for a topic. */
  boolean hasResentMessages() {
    return TopicNames.isPopRetry(queue.topic());
  }

  /**
   * Returns true if an unordered pop would find nothing. False does not guarantee that a message is
   * available.
   */
  boolean isDrained() {
    DrainedHint known = drainedHint;
    return !known.equals(DrainedHint.NOT_DRAINED)
        && known.isValid(storage.log().bounds(queue).max(), runtime.time().steadyMs());
  }

  void recordRead(boolean failed) {
    failingUntilMs = failed ? runtime.time().steadyMs() + FAILURE_BACKOFF_MS : Long.MIN_VALUE;
  }

  PullHint pullHint() {
    return pullHint;
  }

  RedeliveryReader redeliveries() {
    return redeliveries;
  }

  GroupCursor cursor() {
    return cursor;
  }

  boolean hasFailedRecently() {
    return runtime.time().steadyMs() < failingUntilMs;
  }

  /**
   * Runs the operation in a round. The result completes when the operation's changes have been
   * written.
   */
  <T> CompletionStage<T> submit(Function<Round, T> operation) {
    return executor.submit(() -> operation.apply(round));
  }

  <T> CompletionStage<T> changeLeases(Function<LeaseChanges, T> operation) {
    return submit(it -> operation.apply(new LeaseChanges(it, redeliveries, runtime.time())));
  }

  @Override
  public CompletionStage<Boolean> load() {
    return submit(it -> it.loadedOrNull() != null);
  }

  @Override
  public CompletionStage<Boolean> unload() {
    return submit(Round::unload);
  }

  @Override
  public void wake() {
    waiters.wake(group, queue);
  }

  @Override
  public void onOffsetChanged(long offset) {
    drainedHint = DrainedHint.NOT_DRAINED;
    CompletionStage<Boolean> _ = submit(it -> it.onOffsetChanged(offset));
  }

  /**
   * The operations on the queue's POP state. The {@link GroupCommitExecutor} runs several of them,
   * then writes their changes in one batch. Used by one thread at a time.
   */
  final class Round implements GroupCommitExecutor.Round {

    private final PopStateStore store;
    private final OverdueWrites overdue = new OverdueWrites();
    private final LeaseExpiryTimer expiryTimer =
        new LeaseExpiryTimer(group, queue, runtime, counters);
    private RoundCounts counts = new RoundCounts();
    private @Nullable PopQueueState loadedState;

    /** Whether a write has failed, and the store may have a state that is not loaded. */
    private boolean discarded;

    private boolean lazyWriteScheduled;
    private boolean ordered;
    private boolean lastPopOrdered;
    private boolean wakeWaiters;
    private int reportedInFlight;

    private Round(PopStateStore store) {
      this.store = store;
    }

    QueuePopResult pop(QueuePopRequest asked) {
      PopQueueState state = loaded();
      QueuePopRequest request = asked.in(state);
      long now = runtime.time().steadyMs();
      ordered |= request.ordered();
      lastPopOrdered = request.ordered();
      counts.requiresDurability |= request.ordered();
      if (!tryBeginRead(state, request, now)) {
        return QueuePopResult.EMPTY;
      }
      state.setPulled(false);
      long from = state.cursor();
      PopPlan plan = reader.plan(state, request, now);
      if ((request.ordered() || request.byKey())
          && checks.resizeGate().passesEnd(queue, state.cursor(), plan.cursor)) {
        store.setWriteNow(true);
      }
      apply(state, plan);
      // Every selected message is deleted or became a dead letter, so select again. The loop ends,
      // because each iteration leaves fewer leased messages.
      while (plan.removesOnly() && hasRoom()) {
        plan.close();
        plan = reader.plan(state, request, now);
        apply(state, plan);
      }
      // The next message may be for a member that has stopped before this request's messages.
      wakeWaiters |=
          request.filter().isInMixedGroup() && (state.cursor() > from || !plan.messages.isEmpty());
      cursor.keepEvidenceBelow(from);
      cursor.onRead(new OffsetRange(from, state.cursor()), request.evidence());
      long endsAtMs = now + request.visibleAtMs() - request.lease().popTimeMs();
      return deliver(
          state,
          plan,
          new MessageLease(
              request.lease(),
              request.visibleAtMs(),
              endsAtMs,
              request.ordered() ? request.attemptId() : "",
              plan.attempts,
              MessageLease.State.DELIVERED,
              request.reader().id(),
              plan.keys.traits));
    }

    /** Leases the messages of an applied plan. */
    QueuePopResult deliver(PopQueueState state, PopPlan plan, MessageLease lease) {
      if (!plan.attempts.isEmpty()) {
        state.lease(lease);
        // A reset has delivered these messages again, and their outcomes replace their letters.
        plan.keys.traits.keySet().forEach(state.keys()::removeDead);
        counts.popped += plan.messages.size();
        counts.poppedBytes += plan.messages.stream().mapToLong(Message::size).sum();
        counts.redelivered += plan.redeliveries();
      }
      return plan.toResult(state, runtime.time().steadyMs());
    }

    private boolean tryBeginRead(PopQueueState state, QueuePopRequest request, long now) {
      return !(request.ordered() && state.blocks(request.attemptId(), now))
          && cursor.tryBeginPop(state);
    }

    /** Returns the messages that a pop would deliver, without leasing them. */
    QueuePopResult peek(QueuePopRequest request) {
      PopQueueState state = loaded();
      long now = runtime.time().steadyMs();
      if (request.ordered() && state.blocks(request.attemptId(), now)) {
        return QueuePopResult.EMPTY;
      }
      return reader.plan(state, request, now).toResult(state, now);
    }

    /**
     * Checks whether a pop would find messages. If so, the result's {@code remaining} is positive;
     * the result contains no messages.
     */
    QueuePopResult checkAvailable(QueuePopRequest asked) {
      PopQueueState state = loaded();
      QueuePopRequest request = asked.in(state);
      long now = runtime.time().steadyMs();
      if (!tryBeginRead(state, request, now)) {
        return QueuePopResult.EMPTY;
      }
      // A resize or another member's filter may keep a due message from this request.
      boolean kept =
          checks.resizeGate().isResized(queue.topic()) || request.filter().isInMixedGroup();
      long remaining = kept ? 0 : state.dueCount(now);
      if (remaining == 0) {
        remaining = reader.countAvailable(state, request, now);
      }
      return new QueuePopResult(List.of(), List.of(), remaining, false, false, false);
    }

    boolean onOffsetChanged(long offset) {
      if (loadedState != null && store.isObsolete(loadedState)) {
        boolean _ = unload();
      }
      wakeWaiters |= loadedState != null && store.followOffset(loadedState, offset);
      cursor.onMoveApplied(offset);
      return true;
    }

    boolean reset(long offset) {
      PopQueueState state = loadedOrNull();
      if (state != null) {
        store.reset(state, offset);
        wakeWaiters = true;
      }
      cursor.onMoveApplied(offset);
      return true;
    }

    boolean skip(SkipRequest request) {
      PopQueueState state = loaded();
      boolean unrecorded =
          request.offset() >= state.cursor() && !state.isInFlight(request.offset());
      if (state.committed() < request.committed()
          || state.cursor() < request.cursor()
          || !state.skip(request.offset())) {
        return false;
      }
      if (unrecorded && state.isPulled()) {
        cursor.tenure().revoke(); // The reader may have the message, and has no lease to lose.
      }
      if (lastPopOrdered) {
        state.revokeLeases(runtime.time().nowMs(), runtime.time().steadyMs());
      }
      store.addSkip(request);
      counts.deadLettered++;
      wakeWaiters = true;
      return true;
    }

    private boolean unload() {
      cursor.onPopStateUnloaded();
      loadedState = null;
      return true;
    }

    private boolean writeLazily() {
      lazyWriteScheduled = false;
      store.setWriteNow(loadedState != null && !waiters.closed());
      return true;
    }

    private boolean processExpiredLeases() {
      expiryTimer.run(this::expireLeases);
      return true;
    }

    private void expireLeases() {
      PopQueueState state = waiters.closed() ? null : loadedOrNull();
      if (state == null) {
        return;
      }
      long now = runtime.time().steadyMs();
      if (!new PostponedLetters(this, redeliveries, runtime.time()).write(state)) {
        return; // The timer continues in the next round.
      }
      DeliveryOrder order = new DeliveryOrder(state, now);
      var due = order.due(MAX_EXPIRED_PER_TICK, ReaderOptions.NONE, Long.MAX_VALUE);
      apply(state, redeliveries.exhausted(state, due));
      wakeWaiters |= state.dueCount(now) > 0;
      state.markNotified(now);
    }

    /** Applies all changes of a plan except its deliveries. */
    void apply(PopQueueState state, PopPlan plan) {
      DeliveryOrder order = new DeliveryOrder(state, runtime.time().steadyMs());
      plan.removals.lost.forEach(it -> state.remove(it.offset(), it.traits().key()));
      for (PopPlan.DeadLetter letter : plan.removals.deadLetters) {
        long offset = letter.message().offset();
        ConsumerFailure failure =
            letter.failure().equals(ConsumerFailure.UNKNOWN)
                ? order.failureOf(offset, letter.key())
                : letter.failure();
        state.remove(offset, letter.key());
        store.addDeadLetter(letter.append());
        if (letter.blocksKey()) {
          store.onBlocking(letter.message());
          order.block(letter.message(), letter.key(), failure);
        }
      }
      plan.keys.waiting.forEach(state::addWaiting);
      // A replayed message must not wait for its own letter.
      plan.keys.waiting.keySet().forEach(state.keys()::removeDead);
      state.advance(plan.cursor);
      counts.lost += plan.removals.lost.size();
      counts.deadLettered += plan.removals.deadLetters.size();
      onFinished(state, !plan.removals.isEmpty());
    }

    /** Wakes the requests for which finished messages may have released others. */
    void onFinished(PopQueueState state, boolean any) {
      long now = runtime.time().steadyMs();
      wakeWaiters |=
          any
              && ((ordered && !state.blocks("", now))
                  || (state.keys().size() > 0 && state.dueCount(now) > 0));
    }

    void wake() {
      wakeWaiters = true;
    }

    RoundCounts counts() {
      return counts;
    }

    PopStateStore store() {
      return store;
    }

    @Nullable PopQueueState beginLeaseChange() {
      counts.requiresDurability = true;
      cursor.onPopActivity();
      return loadedOrNull();
    }

    private PopQueueState loaded() {
      if (loadedOrNull() == null) {
        startOffsets.start(group, queue.topic());
      }
      return loadedOrCreated();
    }

    PopQueueState loadedOrCreated() {
      PopQueueState state = loadedOrNull();
      if (state == null) {
        state = store.create();
        loadedState = state;
      }
      return state;
    }

    @Nullable PopQueueState loadedOrNull() {
      if (loadedState == null) {
        overdue.requireNone();
        loadedState = store.restore();
        discarded = false;
      }
      return loadedState;
    }

    @Override
    public boolean hasRoom() {
      PopQueueState state = loadedState;
      return state == null || store.hasRoom(state);
    }

    @Override
    public void write() {
      writeChanges();
      cursor.endRound(loadedState);
      drainedHint = DrainedHint.of(loadedState, runtime.time().steadyMs());
      PullHint before = pullHint;
      pullHint = discarded ? before : before.next(loadedState, drainedHint, wakeWaiters);
      wakeWaiters |= before.full() && !pullHint.full();
    }

    private void writeChanges() {
      PopQueueState state = loadedState;
      if (state == null) {
        return;
      }
      if (store.mustWrite(state)) {
        store.write(state, counts.requiresDurability);
      } else if (store.hasUnwrittenPosition(state)) {
        scheduleLazyWrite();
      }
    }

    @Override
    public void onWriteFailed(Throwable failure) {
      overdue.track(failure);
      LateOutcome.of(failure)
          .ifPresent(late -> late.whenKnown((_, _) -> executor.submit(this::processExpiredLeases)));
      counters.errors.increment();
      counts = new RoundCounts();
      loadedState = null;
      drainedHint = DrainedHint.NOT_DRAINED;
      discarded = true;
      pullHint = pullHint.unknown();
      store.clearPending();
      cursor.endRound(null);
    }

    @Override
    public Runnable onCompleted() {
      counts.addTo(counters);
      if (counts.popped > 0) {
        checks.recordDelivery(group, queue.topic(), counts.popped, counts.poppedBytes);
      }
      counts = new RoundCounts();
      PopQueueState state = loadedState;
      int size = state == null ? 0 : state.size();
      counters.inFlight.add(size - reportedInFlight);
      reportedInFlight = size;
      if (state != null && !waiters.closed()) {
        expiryTimer.schedule(state.nextExpiry(), () -> executor.submit(this::processExpiredLeases));
      }
      boolean wakes = wakeWaiters;
      wakeWaiters = false;
      return () -> {
        cursor.wakeWaiters();
        if (wakes) {
          waiters.wake(group, queue);
          cursor.wakePulls();
        }
      };
    }

    private void scheduleLazyWrite() {
      if (!lazyWriteScheduled) {
        lazyWriteScheduled = true;
        long afterMs = settings.timings().offsetFlush().toMillis();
        runtime.scheduler().after(afterMs, () -> executor.submit(this::writeLazily));
      }
    }
  }
}
