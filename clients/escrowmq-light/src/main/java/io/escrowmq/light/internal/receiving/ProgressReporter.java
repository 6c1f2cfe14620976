package io.escrowmq.light.internal.receiving;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.LeaseReceipt;
import io.escrowmq.light.internal.MessageView;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProgressGate;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.receiving.ProgressReport.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the broker the position of one reader in one queue, and the outcomes of the messages that
 * have not succeeded promptly. One report is in flight at a time, and is repeated until the broker
 * answers. Callers hold the {@link SubscriptionLock}.
 */
public final class ProgressReporter {

  private static final Logger log = LoggerFactory.getLogger(ProgressReporter.class);

  private static final long NO_POSITION = ConsumerGroupSpec.NO_OFFSET;

  /** Messages that were processed since the last position are redelivered after a crash. */
  private static final long POSITION_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** An unchanged position is repeated, in case the broker has lost it. */
  private static final long REPEAT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final long RETRY_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final SubscriptionLock lock;
  private final ClientClock clock;
  private final ReaderSpec reader;
  private final QueueName queue;
  private final ProgressGate gate;
  private final Channel channel;
  private final ProgressLedger ledger;
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final List<CompletableFuture<Boolean>> flushWaiters = new ArrayList<>();

  private Stage stage = Stage.LEASES;
  private boolean ending;
  private long sequence;
  private long acceptedPosition = NO_POSITION;
  private long positionNanos;

  /** The position for the next report. With checkpoints, a checkpoint has covered it. */
  private long duePosition = NO_POSITION;

  private int checkpoints;
  private boolean promptCheckpointWanted;
  private boolean promptCheckpointRuns;
  private boolean flushScheduled;
  private @Nullable ProgressReport unanswered;
  private boolean sending;
  private long retryAtNanos;
  private long failingSinceNanos;
  private @Nullable Throwable lastFailure;

  private enum Stage {
    /** The reader does not own the queue, and reports only about its leases. */
    LEASES,
    OWNER,
    AWAITING_LAST_CHECKPOINT,
    RELEASING
  }

  /** The reader's side of its reports. The callbacks run without the lock, and must not block. */
  public interface Channel {
    /**
     * Sends a report. {@link ProtocolCodes#NOT_SUPPORTED} counts as a response.
     *
     * @param onlyIfConnected whether to give up at once if the broker is not connected
     */
    CompletableFuture<InboundFrame> send(OutboundRequest request, boolean onlyIfConnected);

    /** Returns the offset below which all messages are finished or reported. Holds the lock. */
    default long position() {
      return NO_POSITION;
    }

    /** Called when the reader has lost its queue. */
    default void onRevoked() {}

    /** Called when the broker turns out to take no reports. */
    void onUnsupported();

    /** Called when the reader may be allowed to fetch again. */
    void onAccepted();
  }

  public ProgressReporter(
      SubscriptionLock lock,
      ClientClock clock,
      ReaderSpec reader,
      QueueName queue,
      ProgressGate gate,
      Channel channel) {
    this.lock = lock;
    this.clock = clock;
    this.reader = reader;
    this.queue = queue;
    this.gate = gate;
    this.channel = channel;
    this.ledger = new ProgressLedger(reader.leaseMs());
    this.retryAtNanos = clock.nanos();
  }

  private boolean isGated() {
    return !gate.equals(ProgressGate.NONE);
  }

  /**
   * Takes the queue. The result is the position, or -1 if the reader must try again or has ended.
   */
  public CompletableFuture<Long> acquire() {
    if (ending) {
      return CompletableFuture.completedFuture(NO_POSITION);
    }
    stage = Stage.OWNER; // even without a response, the reader must release the queue
    sending = true;
    positionNanos = clock.nanos();
    var report = new ProgressReport(Step.ACQUIRE, 0, NO_POSITION, reader.keyWaits(), List.of());
    CompletableFuture<InboundFrame> result = new CompletableFuture<>();
    lock.afterUnlock(() ->
        onCompletion(
            channel.send(reader.request(queue, report), true),
            (response, failure) -> {
              sending = false;
              if (response == null) {
                lock.afterUnlock(() -> result.completeExceptionally(failure));
              } else {
                onResponse(report, response, positionNanos);
                lock.afterUnlock(() -> result.complete(response));
              }
              flush();
            }));
    return result.thenApply(
        it -> it.field("status").equals("ACCEPTED") ? it.number("position") : NO_POSITION);
  }

  /** Records a leased delivery. Returns null if the reader must ignore it as a duplicate. */
  public @Nullable MessageLease onLeased(
      MessageView message, @Nullable LeaseReceipt receipt, long nowNanos) {
    String key = message.orderingKey();
    long storeMs = receipt == null ? 0 : message.stored().storeMs();
    if (receipt != null) { // a reset or a deletion revokes only a reader that pulls
      ledger.forgetOutdated(message.offset(), storeMs, reader.order().appliesTo(key));
    }
    return ledger.onLeased(message.offset(), key, storeMs, receipt, nowNanos);
  }

  MessageLease createLease(long offset, String key) {
    scheduleFlush();
    return ledger.createLease(offset, key, clock.nanos());
  }

  /** Renews a lease at once. See {@link #flushed} for the result. */
  CompletableFuture<Boolean> renewNow(MessageLease lease, boolean alone) {
    lease.alone = alone;
    ledger.renew(lease, clock.nanos());
    return flushed();
  }

  /** Returns a future that completes when the broker has the outcomes so far, or never will. */
  CompletableFuture<Boolean> flushed() {
    CompletableFuture<Boolean> waiter = new CompletableFuture<>();
    flushWaiters.add(waiter);
    scheduleFlush();
    return waiter;
  }

  /** Stops renewing a popped message's lease, and returns the receipt for its acknowledgement. */
  public LeaseReceipt takeReceipt(MessageLease lease) {
    ledger.forget(lease);
    return Objects.requireNonNull(lease.receipt);
  }

  /**
   * Reports a leased message as processed.
   *
   * @param prompt whether a checkpoint must be requested instead of awaited
   */
  public void finish(MessageLease lease, boolean prompt) {
    ledger.finish(lease, isGated(), clock.nanos());
    promptCheckpointWanted |= prompt && isGated();
    scheduleFlush();
  }

  void settle(long offset, String key, boolean ordered, ReportedOutcome outcome) {
    ledger.settle(offset, key, ordered, outcome);
    scheduleFlush();
  }

  /** Whether the next fetch must wait for a report. */
  public boolean blocksFetching() {
    return ledger.blocksFetching();
  }

  /** Called before each fetch, which {@link #blocksFetching} has allowed. */
  public void onFetch() {
    ledger.onFetch();
  }

  /** Combines {@link #blocksFetching} and {@link #onFetch}. */
  public boolean tryBeginFetch() {
    boolean allowed = !blocksFetching();
    if (allowed) {
      onFetch();
    }
    return allowed;
  }

  /** Whether the current fetch may return messages that must not start. */
  public boolean hasStoppedKeys() {
    return ledger.hasStoppedKeys();
  }

  boolean isStopped(String key, long offset, boolean leased) {
    return ledger.isStopped(key, offset, leased);
  }

  /** Renews leases, reports the position and repeats a failed report, each when due. */
  public void tick(long nowNanos) {
    ledger.renewDue(nowNanos);
    long sinceNanos = nowNanos - positionNanos;
    boolean positionIsDue =
        stage == Stage.OWNER
            && sinceNanos >= POSITION_INTERVAL_NANOS
            && (channel.position() != acceptedPosition || sinceNanos >= REPEAT_INTERVAL_NANOS);
    if (positionIsDue && !isGated()) {
      positionNanos = nowNanos;
      duePosition = channel.position();
    } else if (checkpoints == 0 && (positionIsDue || ledger.hasUncovered())) {
      positionNanos = nowNanos;
      awaitCheckpoint(() -> gate.nextCheckpoint(queue.broker(), false), () -> {});
    }
    flush();
  }

  /** Makes the current position and DONE entries due once a checkpoint has covered them. */
  private void awaitCheckpoint(Supplier<CompletableFuture<Boolean>> checkpoint, Runnable then) {
    long position = channel.position();
    List<ProgressReport.Entry> entries = ledger.uncovered();
    checkpoints++;
    lock.afterUnlock(() ->
        onCompletion(
            checkpoint.get(),
            (covered, failure) -> {
              checkpoints--;
              if (Boolean.TRUE.equals(covered)) {
                ledger.onCovered(entries);
                duePosition =
                    position < acceptedPosition ? duePosition : Math.max(duePosition, position);
              } else if (stage == Stage.LEASES) {
                ledger.onNotCovered(entries);
              }
              then.run();
              flush();
            }));
  }

  private <T> void onCompletion(
      CompletableFuture<T> future, BiConsumer<@Nullable T, @Nullable Throwable> action) {
    Future<?> unused =
        future
            .handle((value, failure) -> {
              lock.run(() -> action.accept(value, failure));
              return true;
            })
            .exceptionally(bug -> {
              log.error("Unexpected error in a progress report; please report this as a bug", bug);
              return false;
            });
  }

  /** Reports the last position, and gives the queue up. The leases stay with this reporter. */
  public CompletableFuture<Boolean> release() {
    ending = true;
    if (stage == Stage.OWNER && isGated()) {
      stage = Stage.AWAITING_LAST_CHECKPOINT;
      awaitCheckpoint(
          () -> gate.nextCheckpoint(queue.broker(), true),
          () -> stage = stage == Stage.LEASES ? Stage.LEASES : Stage.RELEASING);
    } else if (stage == Stage.OWNER) {
      stage = Stage.RELEASING;
      scheduleFlush();
    } else if (stage == Stage.LEASES) {
      endOwnership();
    }
    return released;
  }

  /** Ends the ownership without a further position. */
  public void endOwnership() {
    ending = true;
    stage = Stage.LEASES;
    lock.afterUnlock(() -> released.complete(true));
  }

  /** The flush follows the caller's other changes, so that they share one report. */
  private void scheduleFlush() {
    if (!flushScheduled) {
      flushScheduled = true;
      lock.afterUnlock(() ->
          lock.run(() -> {
            flushScheduled = false;
            flush();
          }));
    }
  }

  private void flush() {
    if (promptCheckpointWanted && !promptCheckpointRuns) {
      promptCheckpointWanted = false;
      promptCheckpointRuns = true;
      awaitCheckpoint(
          () -> gate.promptCheckpoint(queue.broker()), () -> promptCheckpointRuns = false);
    }
    if (sending || (stage != Stage.RELEASING && clock.nanos() - retryAtNanos < 0)) {
      return;
    }
    ProgressReport report = unanswered == null ? nextReport() : unanswered;
    List<CompletableFuture<Boolean>> waiters =
        unanswered != null || ledger.hasUnsent() ? List.of() : takeWaiters();
    if (report == null) {
      complete(waiters);
    } else {
      send(report, waiters);
    }
  }

  private List<CompletableFuture<Boolean>> takeWaiters() {
    List<CompletableFuture<Boolean>> waiters = List.copyOf(flushWaiters);
    flushWaiters.clear();
    return waiters;
  }

  private void complete(List<CompletableFuture<Boolean>> waiters) {
    waiters.forEach(waiter -> lock.afterUnlock(() -> waiter.complete(true)));
  }

  private @Nullable ProgressReport nextReport() {
    if (!ledger.hasUnsent()
        && stage != Stage.RELEASING
        && (stage == Stage.LEASES || duePosition == NO_POSITION)) {
      return null;
    }
    List<ProgressReport.Entry> entries = ledger.takeUnsent();
    boolean keyWaits =
        entries.stream()
            .map(ProgressReport.Entry::outcome)
            .filter(ReportedOutcome::mayBeDeadLetter)
            .findFirst()
            .map(ReportedOutcome::keyWaits)
            .orElse(reader.keyWaits());
    if (stage == Stage.LEASES) {
      return new ProgressReport(Step.LEASES, ++sequence, NO_POSITION, keyWaits, entries);
    }
    if (ledger.hasUnsent()) { // the position may have passed the remaining entries
      return new ProgressReport(Step.CONTINUE, ++sequence, NO_POSITION, keyWaits, entries);
    }
    long position = isGated() ? duePosition : channel.position();
    duePosition = NO_POSITION;
    Step step = stage == Stage.RELEASING ? Step.RELEASE : Step.CONTINUE;
    return new ProgressReport(step, ++sequence, position, keyWaits, entries);
  }

  private void send(ProgressReport report, List<CompletableFuture<Boolean>> waiters) {
    unanswered = report;
    sending = true;
    long sentNanos = clock.nanos();
    boolean onlyIfConnected = stage != Stage.LEASES;
    lock.afterUnlock(() ->
        onCompletion(
            channel.send(reader.request(queue, report), onlyIfConnected),
            (response, failure) -> {
              sending = false;
              if (response == null) {
                flushWaiters.addAll(waiters);
                onFailure(report, Objects.requireNonNull(failure));
              } else {
                onResponse(report, response, sentNanos);
                complete(waiters);
              }
              flush();
            }));
  }

  private void onResponse(ProgressReport report, InboundFrame response, long sentNanos) {
    unanswered = null;
    lastFailure = null;
    if (response.code() == ProtocolCodes.NOT_SUPPORTED) {
      ledger.discard();
      stage = Stage.LEASES;
      lock.afterUnlock(channel::onUnsupported);
      return;
    }
    Set<Long> stale =
        Stream.of(response.field("stale").split(",", -1))
            .filter(it -> !it.isEmpty())
            .map(Long::valueOf)
            .collect(Collectors.toSet());
    ledger.onAccepted(report.entries(), stale, sentNanos);
    acceptedPosition = Math.max(acceptedPosition, report.position());
    if (report.step() == Step.RELEASE) {
      endOwnership();
    } else if (report.step() != Step.LEASES && response.field("status").equals("REVOKED")) {
      endOwnership();
      lock.afterUnlock(channel::onRevoked);
    }
    lock.afterUnlock(channel::onAccepted);
  }

  private void onFailure(ProgressReport report, Throwable failure) {
    long nowNanos = clock.nanos();
    failingSinceNanos = lastFailure == null ? nowNanos : failingSinceNanos;
    lastFailure = failure;
    retryAtNanos = nowNanos + RETRY_BACKOFF_NANOS;
    if (stage == Stage.RELEASING) {
      warnOfRedelivery(failure, channel.position() != acceptedPosition);
      endOwnership();
    }
    if (stage != Stage.LEASES) {
      return;
    }
    if (nowNanos - failingSinceNanos >= TimeUnit.MILLISECONDS.toNanos(reader.leaseMs())) {
      warnOfRedelivery(failure, true); // the leases have expired
      unanswered = null;
      lastFailure = null;
      ledger.discard();
      complete(takeWaiters());
      lock.afterUnlock(channel::onAccepted);
    } else if (report.step() != Step.LEASES) {
      unanswered = null;
      ledger.restore(report.entries());
    }
  }

  private void warnOfRedelivery(Throwable failure, boolean applies) {
    if (applies) {
      log.warn(
          "Messages of {} will be redelivered to group {}: {}",
          queue,
          reader.group().name(),
          failure.getMessage());
    }
  }

  /** Returns the failure of a report that has been repeated for longer than a failover takes. */
  public Optional<Throwable> lastFailure() {
    return Optional.ofNullable(lastFailure)
        .filter(_ -> clock.nanos() - failingSinceNanos >= REPEAT_INTERVAL_NANOS);
  }

  /** Whether the broker has every outcome. */
  public boolean isSettled() {
    return unanswered == null && !ledger.hasUnsent() && !ledger.hasUncovered();
  }

  /** Whether the reader has ended, and has nothing left to report or renew. */
  public boolean isFinished() {
    return released.isDone() && isSettled() && !ledger.hasLeases();
  }
}
