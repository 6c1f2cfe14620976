package io.escrowmq.tx;

import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices.Approval;
import io.escrowmq.spi.protocol.TransactionServices.EndRequest;
import io.escrowmq.spi.protocol.TransactionServices.Ended;
import io.escrowmq.spi.protocol.tracing.SpanRecorder;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Escrow.HoldGroup;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.Receipts;
import io.escrowmq.tx.DecisionLoop.Step;
import io.escrowmq.tx.TransactionStateMachine.EndStep;
import io.escrowmq.tx.counts.UndecidedCounter;
import io.escrowmq.tx.requests.CheckChannel;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.HalfMessage;
import io.escrowmq.tx.requests.HalfOutcome;
import io.escrowmq.tx.requests.RecentHandleCache;
import io.escrowmq.tx.requests.TransactionEvent;
import io.escrowmq.tx.requests.TxHandle;
import io.escrowmq.tx.rules.CheckPolicy;
import io.escrowmq.tx.rules.CheckRuleRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Holds half messages, decides each exactly once, and sends check-backs to producers for undecided
 * ones. Thread-safe; {@link #prepare} and {@link #end} never block and may be called on event
 * loops. Their stages complete on an engine thread or a virtual thread (do not block there), and
 * fail with a {@link io.escrowmq.spi.storage.StorageException} if the store rejected the write.
 * After {@code Unavailable} the outcome is unknown, and retrying the same call is always safe.
 */
public final class TransactionCoordinator implements AutoCloseable {

  private static final int RECENT_GENERATION_SIZE = 20_000;
  private static final int MAX_INCARNATIONS = 10_000;
  private static final int MAX_ATTEMPTS = 5;
  private static final Step<Ended> COMMITTED = decided(Decision.COMMIT);
  private static final Step<Ended> ROLLED_BACK = decided(Decision.ROLLBACK);

  private final TransactionEventReporter events;
  private final Storage storage;
  private final TimeSource time;
  private final HandleGenerator handleGenerator;
  private final TransactionStateMachine stateMachine;
  private final DecisionAuthorizer decisionAuthorizer;
  private final RecentHandleCache<TransactionState.Open> recentlyOpened =
      new RecentHandleCache<>(RECENT_GENERATION_SIZE);
  private final DecisionLoop loop;
  private final TransactionEffects effects;
  private final CheckScheduler scheduler;
  private final MultiMessageCoordinator multiMessage;
  private final CheckRuleRegistry rules;
  private final UndecidedCounter counter;

  private TransactionCoordinator(
      Storage storage,
      TimeSource time,
      HandleGenerator handleGenerator,
      TransactionStateMachine stateMachine,
      CheckPolicy policy,
      CheckChannel channel,
      TransactionEventReporter events,
      GroupCheckSchedule schedule,
      CheckRuleRegistry rules) {
    this.events = events;
    this.storage = storage;
    this.rules = rules;
    this.time = time;
    this.counter =
        new UndecidedCounter(
            storage, time, TransactionEntryFactory::open, events::wasRollbackRefused);
    this.handleGenerator = handleGenerator;
    this.stateMachine = stateMachine;
    this.loop = new DecisionLoop(storage);
    this.effects = new TransactionEffects(time, events, schedule, counter);
    this.decisionAuthorizer =
        new DecisionAuthorizer(
            new TransactionStateReader(storage),
            new TransactionQueryService(
                storage,
                time,
                new CursorCipher(handleGenerator),
                new HeldMessageReader(storage, handleGenerator),
                counter),
            storage.escrow(),
            channel);
    this.multiMessage =
        new MultiMessageCoordinator(storage, handleGenerator, stateMachine, effects, events, loop);
    this.scheduler =
        new CheckScheduler(
            storage,
            time,
            stateMachine,
            policy,
            channel,
            events,
            schedule,
            this::evict,
            multiMessage::resumeReleases);
  }

  private void evict(TxHandle handle) {
    recentlyOpened.remove(handle);
    multiMessage.evict(handle);
    counter.changed(handle.holdId());
  }

  /**
   * Opens a coordinator on the store. Creates the store's secret if there is none, and blocks for
   * that. No check-backs are sent until {@link #start()}.
   *
   * @param channel the channel to producers; not called before {@link #start()} or {@link #runDue}
   * @param listener receives the events, see {@link TransactionEvent}
   */
  public static TransactionCoordinator open(
      Storage storage,
      TimeSource time,
      RandomBytesSource random,
      CheckPolicy policy,
      CheckChannel channel,
      Consumer<TransactionEvent> listener) {
    HandleGenerator handleGenerator =
        new HandleGenerator(ServerSecret.load(storage, random), random);
    TransactionEventReporter events =
        new TransactionEventReporter(
            time, listener, new TransactionSpans(storage, time, handleGenerator));
    CheckRuleRegistry rules = CheckRuleRegistry.open(storage, time, policy);
    return new TransactionCoordinator(
        storage,
        time,
        handleGenerator,
        new TransactionStateMachine(
            rules, storage.maintenance().clock(), new RestoredTransactions(storage.escrow())),
        policy,
        channel,
        events,
        new GroupCheckSchedule(),
        rules);
  }

  /** Sets the recorder for the spans of transactions. Call before the first request. */
  public void recordSpansWith(SpanRecorder recorder) {
    events.spans().recordWith(recorder);
  }

  /** Returns the service for queries about open and decided transactions. */
  public TransactionQueryService register() {
    return decisionAuthorizer.register();
  }

  public RestoredTransactions restored() {
    return stateMachine.restored();
  }

  public HeldMessageReader contents() {
    return new HeldMessageReader(storage, handleGenerator);
  }

  /**
   * Returns the registry of check-back rules: the cluster's rules, and the overrides of groups and
   * topics.
   */
  public CheckRuleRegistry rules() {
    return rules;
  }

  /**
   * Starts sending check-backs for due transactions, including those from before a restart. Call
   * once.
   */
  public void start() {
    scheduler.start();
  }

  /** Stops sending check-backs. Writes in progress complete on their own. Idempotent. */
  @Override
  public void close() {
    scheduler.close();
  }

  /** Holds a half message. A repeated call for the same message returns the first hold. */
  public CompletionStage<HalfOutcome> prepare(HalfMessage half) {
    return GuardedStages.guarded(() -> {
      TxHandle handle = handleOf(half);
      // Nearly all half messages are new, so the hold is written without reading first.
      TransactionStateMachine.Held held = stateMachine.hold(half, handle, time.nowMs());
      return Receipts.<Optional<HalfOutcome>>follow(
              storage.write(held.batch()),
              receipt ->
                  isTaken(receipt.outcome(0))
                      ? Optional.empty()
                      : Optional.of(prepared(held, receipt.outcome(0))))
          .thenCompose(prepared ->
              prepared.isPresent()
                  ? CompletableFuture.completedFuture(prepared.get())
                  : loop.run(() -> lookUp(half, handle), (lookup, _) -> hold(half, lookup)));
    });
  }

  /** Returns the handle of a half message's first send; a random one without a unique key. */
  public TxHandle handleOf(HalfMessage half) {
    return handleGenerator.first(half);
  }

  /**
   * Holds another system's half messages in one batch with other mutations, and returns whether the
   * batch was applied. Unlike {@link #prepare}, does not hold a rolled-back message again.
   */
  public CompletionStage<Boolean> adopt(List<HalfMessage> halves, List<Mutation> others) {
    var all = halves.stream().map(it -> stateMachine.hold(it, handleOf(it), time.nowMs())).toList();
    return Receipts.follow(
        storage.write(TransactionStateMachine.holdAll(all, others)),
        receipt -> {
          for (int i = 0; receipt.applied() && i < all.size(); i++) {
            HalfOutcome _ = prepared(all.get(i), receipt.outcome(i));
          }
          return receipt.applied();
        });
  }

  public MultiMessageCoordinator multiMessage() {
    return multiMessage;
  }

  /** Applies a producer's decision on its half message, like {@link #end(DecisionRequest)}. */
  public CompletionStage<Ended> end(EndRequest request, Optional<Approval> approval) {
    TransactionHandle handle = request.handle();
    return handle.queueOffset() < 0 || handle.commitLogOffset() < 0
        ? CompletableFuture.completedFuture(new Ended.NotFound())
        : end(DecisionRequest.of(request, approval));
  }

  /**
   * Ends a transaction, or reports why it cannot be ended. Repeating the call never changes a
   * decision.
   */
  public CompletionStage<Ended> end(DecisionRequest request) {
    return GuardedStages.guarded(() -> {
      Optional<TransactionState.Open> hint =
          events.spans().needsLoad(request.handle())
              ? Optional.empty()
              : recentlyOpened
                  .find(request.handle())
                  .filter(open -> !decisionAuthorizer.needsMessage(request, open));
      hint.ifPresent(open -> decisionAuthorizer.authorize(request, open));
      if (request.decider().answersForGroup()) {
        events.answered();
      }
      if (request.decision().isEmpty()) {
        return approved(request, hint.isPresent())
            .thenApply(_ -> {
              scheduler.answeredUnknown(request.handle());
              return new Ended.StillOpen();
            });
      }
      return hint.isPresent()
          ? decide(request, hint.get())
          : loop.read(() -> readToDecide(request))
              .thenCompose(known ->
                  known instanceof TransactionState.Open open && MultiMessageBatches.isAnchor(open)
                      ? multiMessage.endAll(request, open)
                      : decide(request, known));
    });
  }

  private TransactionState readToDecide(DecisionRequest request) {
    TransactionState known = decisionAuthorizer.read(request);
    events.spans().load(request.handle());
    return known;
  }

  private CompletionStage<TransactionState> approved(DecisionRequest request, boolean before) {
    return before || request.approval().isEmpty()
        ? CompletableFuture.completedFuture(new TransactionState.NotFound())
        : loop.read(() -> decisionAuthorizer.read(request));
  }

  /**
   * Resumes check-backs for a parked transaction, and resets its attempts to zero.
   *
   * @return false if the transaction is not parked
   */
  public CompletionStage<Boolean> rearm(TxHandle handle, DecisionMaker decider) {
    return loop.run(
        () -> decisionAuthorizer.reader().read(handle),
        (known, _) -> rearm(handle, known, decider));
  }

  /**
   * Returns the half message of a parked transaction by {@code TxHandle.a}, the part of the handle
   * that clients see in the offset message id. Blocks to read the store.
   */
  public Optional<HeldMessage> parked(long a) {
    HoldId before = new HoldId(a, 0);
    return storage.escrow().scan(HoldKind.PARKED, Optional.of(before), 1).stream()
        .map(HoldEntry::id)
        .filter(id -> id.high() == a)
        .findFirst()
        .flatMap(storage.escrow()::get)
        .filter(held -> held.entry().kind() == HoldKind.PARKED);
  }

  /**
   * Reports that a member of the producer group connected. The group's waiting transactions get
   * check-backs soon.
   */
  public void memberArrived(String producerGroup) {
    scheduler.memberArrived(producerGroup);
  }

  /**
   * Reports that the wall clock was set back. Check-backs that were scheduled before that step are
   * moved earlier by the same amount. The call is cheap, because the scheduler's thread does the
   * work.
   */
  public void onClockSetBack(ClockStep step) {
    scheduler.onClockSetBack(step);
  }

  /**
   * Sends the check-backs that are due at the given time, as the coordinator's own thread does once
   * it is started. For tests and simulations; never call it on a started coordinator.
   *
   * @return completes when every check-back of this run was sent and recorded, or has failed
   */
  public CompletionStage<Void> runDue(long nowMs) {
    return scheduler.runDue(nowMs).settled();
  }

  private static long count(Map<HoldGroup, Long> counts, HoldKind kind) {
    return counts.entrySet().stream()
        .filter(count -> count.getKey().kind() == kind)
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  /** Returns the gauges and counters of all held messages, by name. Blocks to read the store. */
  public Map<String, Long> statistics() {
    Map<HoldGroup, Long> counts = storage.escrow().counts();
    Map<String, Long> statistics = new HashMap<>();
    statistics.put("delayed-pending", count(counts, HoldKind.DELAY));
    statistics.put(BrokerStatistics.TRANSACTIONS_OPEN, count(counts, HoldKind.TRANSACTION));
    statistics.put(BrokerStatistics.TRANSACTIONS_PARKED, count(counts, HoldKind.PARKED));
    statistics.put("transactions-oldest-open-ms", counter.oldestHeldMs());
    statistics.put("transactions-waiting-for-producer", scheduler.waitingForProducer());
    events.addTo(statistics);
    multiMessage.addTo(statistics);
    return statistics;
  }

  /** Whether the handle is already in use by a hold that is undecided or was rolled back. */
  private static boolean isTaken(Outcome outcome) {
    return switch (outcome.result()) {
      case ALREADY_HELD, ALREADY_DISCARDED -> true;
      case APPLIED, ALREADY_RELEASED -> false;
      case NOT_APPLIED, PRECONDITION_FAILED, UNKNOWN ->
          throw new IllegalStateException(
              "the store returned the unexpected outcome " + outcome + " for a hold");
    };
  }

  private HalfOutcome prepared(TransactionStateMachine.Held held, Outcome outcome) {
    if (outcome.result() != Outcome.Result.APPLIED) {
      return new HalfOutcome.AlreadyCommitted(held.txHandle());
    }
    if (held.open().isCacheable()) {
      recentlyOpened.put(held.txHandle(), held.open());
    }
    effects.held(held);
    return new HalfOutcome.Prepared(held.txHandle(), held.open().queue());
  }

  /**
   * The result of looking up a repeated half message: its outcome, or the handle under which to
   * hold it.
   */
  private record HalfMessageLookup(TxHandle txHandle, Optional<HalfOutcome> outcome) {}

  private HalfMessageLookup lookUp(HalfMessage half, TxHandle first) {
    TxHandle handle = first;
    for (int incarnation = 1; incarnation <= MAX_INCARNATIONS; incarnation++) {
      switch (decisionAuthorizer.reader().read(handle)) {
        case TransactionState.Open open -> {
          if (!open.attributes().sameOrigin(half)) {
            throw new IllegalStateException(
                "two messages share the handle " + handle + "; send this one with another key");
          }
          return new HalfMessageLookup(
              handle, Optional.of(new HalfOutcome.AlreadyPrepared(handle, open.queue())));
        }
        case TransactionState.NotFound _ -> {
          return new HalfMessageLookup(handle, Optional.empty());
        }
        case TransactionState.Decided it -> {
          if (it.decision() == Decision.COMMIT) {
            return new HalfMessageLookup(
                handle, Optional.of(new HalfOutcome.AlreadyCommitted(handle)));
          }
          handle = handleGenerator.of(half, half.uniqueKey().orElse(""), incarnation);
        }
      }
    }
    throw new IllegalStateException(rolledBackTooOften(half));
  }

  private Step<HalfOutcome> hold(HalfMessage half, HalfMessageLookup lookup) {
    if (lookup.outcome().isPresent()) {
      return new Step.Complete<>(lookup.outcome().get());
    }
    TransactionStateMachine.Held held = stateMachine.hold(half, lookup.txHandle(), time.nowMs());
    return new Step.Write<>(
        held.batch(),
        receipt ->
            isTaken(receipt.outcome(0))
                ? new Step.Retry<>(MAX_INCARNATIONS, rolledBackTooOften(half))
                : new Step.Complete<>(prepared(held, receipt.outcome(0))));
  }

  private static String rolledBackTooOften(HalfMessage half) {
    return "the message with unique key %s was rolled back %s times; send it with a new key"
        .formatted(half.uniqueKey().orElse(""), MAX_INCARNATIONS);
  }

  private CompletionStage<Ended> decide(DecisionRequest request, TransactionState known) {
    return loop.run(
        known,
        () -> decisionAuthorizer.read(request),
        (now, _) ->
            switch (stateMachine.end(request, now, time.nowMs())) {
              case EndStep.Reply reply -> new Step.Complete<>(reply.outcome());
              case EndStep.Conflict it ->
                  effects.conflict(
                      request,
                      it.recorded(),
                      new Ended.Conflict(
                          TransactionStateMachine.toProducerDecision(it.recorded())));
              case EndStep.WriteDecision it
                  when now instanceof TransactionState.Open open
                      && decisionAuthorizer.isUnverifiedRollback(request, open) -> {
                effects.rollbackRefused(request, it.before().sender());
                yield new Step.Complete<>(new Ended.StillOpen());
              }
              case EndStep.WriteDecision it ->
                  new Step.Write<>(it.batch(), receipt -> decided(request, it, receipt.applied()));
            });
  }

  private static Step<Ended> decided(Decision decision) {
    return new Step.Complete<>(
        new Ended.Decided(TransactionStateMachine.toProducerDecision(decision), false));
  }

  private Step<Ended> decided(
      DecisionRequest request, EndStep.WriteDecision step, boolean applied) {
    recentlyOpened.remove(request.handle());
    if (!applied) {
      return new Step.Retry<>(
          MAX_ATTEMPTS,
          "the store repeatedly rejected the decision for transaction "
              + request.handle()
              + ", although the transaction is undecided");
    }
    effects.decided(request, step.before());
    effects.committed(request.handle().holdId(), step.visibleAtMs());
    return request.decision().orElseThrow() == Decision.COMMIT ? COMMITTED : ROLLED_BACK;
  }

  private Step<Boolean> rearm(TxHandle handle, TransactionState known, DecisionMaker decider) {
    if (!(known instanceof TransactionState.Open open) || open.attributes().parked().isEmpty()) {
      return new Step.Complete<>(false);
    }
    return new Step.Write<>(
        stateMachine.rearm(handle, open, decider, time.nowMs()),
        receipt -> {
          if (receipt.applied()) {
            effects.rearmed(handle, open.attributes(), decider);
          }
          return new Step.Complete<>(receipt.applied());
        });
  }
}
