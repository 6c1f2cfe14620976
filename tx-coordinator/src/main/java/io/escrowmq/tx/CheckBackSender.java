package io.escrowmq.tx;

import io.escrowmq.spi.protocol.tracing.MessageSpan;
import io.escrowmq.spi.protocol.tracing.TracedMessage;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.LateOutcome;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Receipts;
import io.escrowmq.tx.TransactionStateMachine.CheckStep;
import io.escrowmq.tx.requests.CheckChannel;
import io.escrowmq.tx.requests.CheckChannel.CheckRequest;
import io.escrowmq.tx.requests.CheckChannel.CheckSendResult;
import io.escrowmq.tx.requests.RecentHandleCache;
import io.escrowmq.tx.requests.TxHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the check-back for a due transaction: reads its message, sends the request, and records the
 * attempt only if the request was written to a connection. {@link #visit} runs on the scheduler's
 * thread; responses arrive on any thread.
 */
final class CheckBackSender {

  private static final int MAX_IN_FLIGHT = 1024;
  private static final long IN_FLIGHT_TIMEOUT_MS = 10_000;
  private static final long RETRY_PAUSE_MS = 5_000;
  private static final int ANSWERED_GENERATION_SIZE = 50_000;

  private final Storage storage;
  private final TimeSource time;
  private final TransactionStateMachine stateMachine;
  private final CheckChannel channel;
  private final TransactionEventReporter events;
  private final GroupCheckSchedule schedule;
  private final Consumer<TxHandle> onAttributesChanged;
  private final GroupCheckRateLimiters rateLimiters;
  private final Map<TxHandle, Ticket> inFlight = new ConcurrentHashMap<>();
  private final RecentHandleCache<Boolean> answered =
      new RecentHandleCache<>(ANSWERED_GENERATION_SIZE);
  private final List<CompletableFuture<?>> running = new ArrayList<>();
  private final Set<TxHandle> startedInRun = new HashSet<>();
  private final CheckTimeCorrector correction;
  private long tickets;

  /**
   * @param onAttributesChanged called with the handle of each transaction whose stored {@code
   *     HoldAttributes} may have changed
   */
  CheckBackSender(
      Storage storage,
      TimeSource time,
      TransactionStateMachine stateMachine,
      CheckChannel channel,
      TransactionEventReporter events,
      GroupCheckSchedule schedule,
      GroupCheckRateLimiters rateLimiters,
      Consumer<TxHandle> onAttributesChanged) {
    this.storage = storage;
    this.time = time;
    this.stateMachine = stateMachine;
    this.channel = channel;
    this.events = events;
    this.schedule = schedule;
    this.rateLimiters = rateLimiters;
    this.onAttributesChanged = onAttributesChanged;
    this.correction =
        new CheckTimeCorrector(storage, stateMachine, events, schedule, onAttributesChanged);
  }

  /** The result of handling one due transaction. */
  enum VisitResult {
    /** The transaction was checked, parked or postponed, or an action is already in flight. */
    HANDLED,
    /** No member of the group is connected. The transaction stays due. */
    NO_PRODUCER,
    /** The group's rate limit is reached. The transaction stays due. */
    BACKLOG
  }

  /**
   * Identifies the in-flight action of one transaction, so that a late result of an abandoned
   * check-back can be recognized and ignored.
   *
   * @param recording true once the action waits for a write to the store
   */
  private record Ticket(long number, long sinceMs, boolean recording) {
    Ticket whileRecording() {
      return new Ticket(number, sinceMs, true);
    }
  }

  /** Returns the component that reschedules check-backs after the clock was set back. */
  CheckTimeCorrector correction() {
    return correction;
  }

  /**
   * Prepares one run of the scheduler: abandons timed-out check-backs, and continues the
   * rescheduling after a backward clock step.
   *
   * @return false if no check-back may be sent yet, because the clock was set back and the actions
   *     that began under the old clock must finish first
   */
  boolean begin(long nowMs) {
    abandonTimedOut(nowMs);
    if (correction.isPending()) {
      // If this run read its time before the step, every check-back would seem to be on time.
      if (!inFlight.isEmpty() || time.nowMs() < nowMs) {
        return false;
      }
      correction.startScan(nowMs);
    }
    correction.advance(nowMs);
    return true;
  }

  /** Whether the limit of in-flight check-backs is reached. */
  boolean isFull() {
    return inFlight.size() >= MAX_IN_FLIGHT;
  }

  /**
   * Abandons check-backs whose send did not complete in time; they do not count as attempts. An
   * action that waits for a write to the store is never abandoned. Otherwise the hold would still
   * look due, and the check-back or the parking would be repeated.
   */
  private void abandonTimedOut(long nowMs) {
    // A ticket dated in the future was issued before the clock was set back.
    inFlight
        .values()
        .removeIf(ticket ->
            !ticket.recording() && Math.abs(nowMs - ticket.sinceMs()) > IN_FLIGHT_TIMEOUT_MS);
  }

  /** Returns a future that completes when all actions started since the last call have finished. */
  CompletableFuture<Void> takeRunning() {
    CompletableFuture<Void> all =
        CompletableFuture.allOf(running.toArray(new CompletableFuture<?>[0]));
    running.clear();
    startedInRun.clear();
    return all;
  }

  /** Records that a producer answered UNKNOWN, so the same producer may get the next check-back. */
  void answeredUnknown(TxHandle handle) {
    answered.put(handle, true);
  }

  /**
   * Processes the due entries of the per-group schedule for the groups that are reachable.
   *
   * @return false if some due entries must wait
   * @throws StorageException if the store as a whole cannot be read
   */
  boolean processSchedule(long nowMs) {
    boolean done = true;
    for (String group : schedule.groups()) {
      if (!rateLimiters.isWaiting(group) && schedule.isDue(group, nowMs)) {
        done &= processSchedule(group, rateLimiters.of(group, nowMs), nowMs);
      }
    }
    return done;
  }

  private boolean processSchedule(String group, GroupCheckRateLimiter limiter, long nowMs) {
    while (limiter.hasToken() && !isFull()) {
      Optional<TxHandle> next = schedule.take(group, nowMs);
      if (next.isEmpty()) {
        return true;
      }
      visitIfDue(group, next.get(), nowMs);
    }
    return !limiter.connected() || !schedule.isDue(group, nowMs);
  }

  private void visitIfDue(String group, TxHandle handle, long nowMs) {
    Optional<HoldEntry> entry;
    try {
      entry = storage.escrow().get(handle.holdId()).map(HeldMessage::entry);
    } catch (StorageException.Corrupt e) {
      // Not reported here. CheckScheduler's scan also reaches this hold, and has the entry that is
      // needed to report and postpone it.
      return;
    }
    if (entry.isEmpty() || entry.get().kind() != HoldKind.TRANSACTION) {
      return;
    }
    if (entry.get().wakeAtMs() > nowMs) {
      schedule.add(group, handle, entry.get().wakeAtMs());
    } else {
      visit(entry.get(), nowMs);
    }
  }

  /**
   * Performs the action that is due for the hold.
   *
   * @param entry the entry as it was read earlier; nothing happens if it is stale
   * @throws StorageException if the store as a whole cannot be read
   */
  VisitResult visit(HoldEntry entry, long nowMs) {
    try {
      return switch (stateMachine.check(entry, nowMs)) {
        case CheckStep.Park park ->
            runExclusively(park.handle(), entry, writeTicket(nowMs), (_, _) -> park(park, nowMs));
        case CheckStep.SendCheckBack due -> checkIfAllowed(entry, due, nowMs);
      };
    } catch (StorageException.Corrupt | IllegalArgumentException | IllegalStateException e) {
      // A problem with one transaction must not delay the others.
      events.checkError("Transaction " + entry.id() + " could not be checked", e);
      track(write(stateMachine.postponed(entry, nowMs)));
      return VisitResult.HANDLED;
    }
  }

  private VisitResult checkIfAllowed(HoldEntry entry, CheckStep.SendCheckBack due, long nowMs) {
    String group = due.attributes().producerGroup();
    GroupCheckRateLimiter limiter = rateLimiters.of(group, nowMs);
    if (!limiter.connected()) {
      schedule.add(group, due.handle(), entry.wakeAtMs());
      return VisitResult.NO_PRODUCER;
    }
    if (!limiter.hasToken()) {
      schedule.add(group, due.handle(), entry.wakeAtMs());
      rateLimiters.backlog(group);
      return VisitResult.BACKLOG;
    }
    return runExclusively(
        due.handle(),
        entry,
        new Ticket(tickets++, nowMs, false),
        (held, ticket) -> {
          limiter.take();
          return send(due, held, ticket, nowMs);
        });
  }

  /**
   * A check-back or the parking of one transaction. At most one such action is in flight for each
   * transaction.
   */
  private interface Action {
    CompletionStage<Void> begin(HeldMessage held, Ticket ticket);
  }

  /**
   * Starts the action, unless another action is in flight for the transaction or the hold has
   * changed since the entry was read. Both checks prevent duplicate check-backs. A transaction also
   * gets at most one action in each run, although both the per-group schedule and the scan may
   * reach it.
   */
  private VisitResult runExclusively(
      TxHandle handle, HoldEntry entry, Ticket ticket, Action operation) {
    if (startedInRun.contains(handle) || inFlight.putIfAbsent(handle, ticket) != null) {
      return VisitResult.HANDLED;
    }
    CompletionStage<Void> action;
    try {
      Optional<HeldMessage> held = storage.escrow().get(entry.id());
      if (held.isEmpty() || !held.get().entry().equals(entry)) {
        inFlight.remove(handle, ticket);
        return VisitResult.HANDLED;
      }
      startedInRun.add(handle);
      action = operation.begin(held.get(), ticket);
    } catch (RuntimeException e) {
      inFlight.remove(handle, ticket);
      throw e;
    }
    track(
        action.whenComplete((_, failure) ->
            LateOutcome.of(failure)
                .ifPresentOrElse(
                    late -> late.whenKnown((_, _) -> finish(handle, ticket)),
                    () -> finish(handle, ticket))));
    return VisitResult.HANDLED;
  }

  private void finish(TxHandle handle, Ticket ticket) {
    inFlight.remove(handle, ticket);
    inFlight.remove(handle, ticket.whileRecording());
  }

  private Ticket writeTicket(long nowMs) {
    return new Ticket(tickets++, nowMs, true);
  }

  private CompletionStage<Void> park(CheckStep.Park park, long nowMs) {
    TransactionSpans spans = events.spans();
    List<TracedMessage> traced = spans.messagesOf(park.handle());
    return Receipts.whenSettled(
            write(park.batch()),
            (receipt, _) -> {
              onAttributesChanged.accept(park.handle());
              if (receipt != null && receipt.applied()) {
                events.parked(park);
                stateMachine.restored().onParked(park.attributes());
                spans.record(
                    new MessageSpan.Parked(park.attributes().producerGroup(), park.reason().name()),
                    traced,
                    nowMs);
              }
            })
        .thenAccept(_ -> {});
  }

  private CompletionStage<Void> send(
      CheckStep.SendCheckBack due, HeldMessage held, Ticket ticket, long nowMs) {
    CheckRequest request = buildRequest(due, held);
    return sendAndTrace(request, nowMs)
        .exceptionally(e -> {
          events.checkError("A check-back to group " + request.producerGroup() + " failed", e);
          return new CheckSendResult.NotWritten();
        })
        .thenCompose(result -> onSendResult(due, request, result, ticket, nowMs));
  }

  private CompletionStage<CheckSendResult> sendAndTrace(CheckRequest request, long nowMs) {
    TransactionSpans spans = events.spans();
    List<TracedMessage> traced = spans.messagesOf(request.handle());
    CompletionStage<CheckSendResult> sent =
        GuardedStages.guarded(() -> channel.sendCheckBack(request));
    if (traced.isEmpty()) {
      return sent;
    }
    return sent.thenApply(result -> {
      if (result instanceof CheckSendResult.Written || result instanceof CheckSendResult.Later) {
        spans.record(
            new MessageSpan.CheckedBack(request.producerGroup(), request.attempt()), traced, nowMs);
      }
      return result;
    });
  }

  private CompletionStage<Void> onSendResult(
      CheckStep.SendCheckBack due,
      CheckRequest request,
      CheckSendResult result,
      Ticket ticket,
      long nowMs) {
    return switch (result) {
      case CheckSendResult.NotWritten _ -> {
        scheduleAt(request, nowMs + RETRY_PAUSE_MS);
        yield CompletableFuture.completedFuture(null);
      }
      case CheckSendResult.Busy _ -> {
        rateLimiters.backlog(request.producerGroup());
        scheduleAt(request, nowMs + 1);
        yield CompletableFuture.completedFuture(null);
      }
      case CheckSendResult.Written written ->
          recordAttempt(due, request, written.clientId(), Optional.empty(), ticket, nowMs);
      case CheckSendResult.Later later ->
          recordAttempt(due, request, later.clientId(), Optional.of(later.after()), ticket, nowMs);
    };
  }

  private CompletionStage<Void> recordAttempt(
      CheckStep.SendCheckBack due,
      CheckRequest request,
      String clientId,
      Optional<Duration> after,
      Ticket ticket,
      long nowMs) {
    events.checkSent();
    if (!inFlight.replace(due.handle(), ticket, ticket.whileRecording())) {
      // The check-back was abandoned in the meantime, and may have been sent again with the same
      // attempt number.
      return CompletableFuture.completedFuture(null);
    }
    HoldAttributes next = due.attributes().withCheckSent(clientId, nowMs);
    WriteBatch batch = stateMachine.afterCheckSent(due, next, after, nowMs);
    return Receipts.whenSettled(
            write(batch),
            (receipt, _) -> {
              onAttributesChanged.accept(due.handle());
              if (receipt == null) {
                // The write may or may not have succeeded, so the same attempt number may be sent
                // twice.
                scheduleAt(request, nowMs + RETRY_PAUSE_MS);
              } else if (receipt.applied()) {
                scheduleAt(request, TransactionStateMachine.wakeAtMs(batch));
              }
            })
        .thenAccept(_ -> {});
  }

  private void scheduleAt(CheckRequest request, long atMs) {
    schedule.add(request.producerGroup(), request.handle(), atMs);
  }

  private CheckRequest buildRequest(CheckStep.SendCheckBack due, HeldMessage held) {
    HoldAttributes attributes = due.attributes();
    boolean unanswered = !attributes.lastAsked().isEmpty() && answered.find(due.handle()).isEmpty();
    answered.remove(due.handle());
    return new CheckRequest(
        due.handle(),
        attributes.producerGroup(),
        held.message(),
        attributes.attempts() + 1,
        attributes.sender(),
        unanswered ? Optional.of(attributes.lastAsked()) : Optional.empty());
  }

  private CompletionStage<WriteReceipt> write(WriteBatch batch) {
    return GuardedStages.guarded(() -> storage.write(batch));
  }

  private void track(CompletionStage<?> stage) {
    CompletableFuture<?> over =
        stage
            .<@Nullable Object>handle((value, error) -> {
              if (error != null) {
                events.checkError("A check-back could not be recorded", error);
              }
              return value;
            })
            .toCompletableFuture();
    if (!over.isDone()) {
      running.add(over);
    }
  }
}
