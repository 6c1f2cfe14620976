package io.escrowmq.light;

import io.escrowmq.light.internal.CallAbortedException;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.light.internal.ListenerThreadFactory;
import io.escrowmq.light.internal.PrefetchLimiter;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.light.internal.permits.CallGate;
import io.escrowmq.light.internal.receiving.DeliveryBuffer;
import io.escrowmq.light.internal.receiving.DispatchQueue;
import io.escrowmq.light.internal.receiving.ListenerThreads;
import io.escrowmq.light.internal.receiving.MessageRange;
import io.escrowmq.light.internal.receiving.ProgressReporter;
import io.escrowmq.light.internal.receiving.ReaderSpec;
import io.escrowmq.light.internal.receiving.SubscriptionLock;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a subscription's listener on its threads, and owns the calls: each has a deadline, and its
 * messages are settled once, even if its thread never returns. Thread-safe.
 */
final class ListenerPool {

  /** The interval between checks whether all messages are settled. */
  private static final long POLL_INTERVAL_MS = 5;

  /** For fewer messages, a range is not worth the risk that a slow message delays the others. */
  private static final int MIN_RANGE_SIZE = 16;

  /** Stripes make the calls of a batch listener smaller, which only a very fast one can afford. */
  private static final int MIN_STRIPED_BATCH_RANGE_SIZE = 256;

  /** How long a call that runs alone keeps other calls from starting. */
  private static final long ALONE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final SubscriptionLock lock = new SubscriptionLock();
  private final ClientContext clientContext;
  private final ListenerInvoker invoker;
  private final ListenerOptions options;
  private final PrefetchLimiter prefetchLimiter;
  private final DeliveryBuffer<InFlightMessage> buffer;
  private final DispatchQueue<InFlightMessage> queue;
  private final ListenerThreads threads;
  private final PermitRequests permits;
  private final CallGate<InFlightMessage> callGate;
  private final Set<ListenerCall> calls = new HashSet<>();
  private final Set<ProgressReporter> reporters = new HashSet<>();
  private final AtomicInteger requests = new AtomicInteger();
  private final Runnable onCapacity;

  /** The call that runs alone, until the broker knows that it has ended. */
  private @Nullable ListenerCall alone;

  private volatile boolean closing;

  /** The application's listener and its options. */
  record BatchListener(Listener<List<Received>> listener, ListenerOptions options) {}

  /**
   * Creates the pool without starting a thread.
   *
   * @param onCapacity called when the pool may accept more messages
   */
  ListenerPool(
      ClientContext clientContext,
      Listening listening,
      BatchListener batchListener,
      Runnable onCapacity) {
    this.clientContext = clientContext;
    this.invoker = new ListenerInvoker(clientContext, listening, batchListener.listener());
    this.options = batchListener.options();
    this.onCapacity = onCapacity;
    this.prefetchLimiter =
        new PrefetchLimiter(!listening.isPop(), listening.threads(), options.batchSize());
    this.buffer = new DeliveryBuffer<>(listening.threads(), prefetchLimiter);
    this.queue = buffer.queue();
    this.threads =
        new ListenerThreads(
            lock,
            listening.threads(),
            new ListenerThreadFactory(listening.consumerGroupSpec().name(), options.threads()),
            this::work);
    this.permits = new PermitRequests(clientContext, listening.consumerGroupSpec());
    this.callGate =
        new CallGate<>(
            listening.gateRules(),
            clientContext.clock(),
            permits,
            clientContext::schedule,
            () -> lock.run(this::wake));
    fitPrefetchToRate();
  }

  /** Starts one listener thread, which keeps the JVM running. The others start on demand. */
  void start() {
    lock.run(() -> threads.start(!options.threads().equals(ListenerOptions.PLATFORM_THREADS)));
  }

  SubscriptionLock lock() {
    return lock;
  }

  ListenerInvoker invoker() {
    return invoker;
  }

  Listening listening() {
    return invoker.listening();
  }

  ListenerOptions options() {
    return options;
  }

  PrefetchLimiter prefetchLimiter() {
    return prefetchLimiter;
  }

  void signalCapacity() {
    onCapacity.run();
  }

  /** Returns the counter of the pops, acknowledgements and lease changes that closing waits for. */
  AtomicInteger requests() {
    return requests;
  }

  boolean isClosing() {
    return closing;
  }

  /** Creates a reporter, which this pool ticks and waits for. */
  ProgressReporter newReporter(
      ReaderSpec reader, QueueName name, ProgressReporter.Channel channel) {
    var reporter =
        new ProgressReporter(lock, clientContext.clock(), reader, name, options.gate(), channel);
    lock.run(() -> reporters.add(reporter));
    return reporter;
  }

  /** Adds the messages of one response, in their order. The caller holds the lock. */
  void accept(List<? extends InFlightMessage> messages) {
    messages.forEach(buffer::add);
    if (closing) {
      buffer.giveBackIf(this::returnsAtClosing);
    }
    wake();
  }

  /**
   * Adds the messages of a pull as ranges, or returns false if the listener is too slow for that.
   * The caller holds the lock.
   */
  boolean acceptAsRanges(MessageRange.Pull<InFlightMessage> pull, boolean ordered) {
    int batchSize = options.batchSize();
    int size = Math.min(pull.count(), prefetchLimiter.bulkSize());
    boolean stripesBatches = ordered && batchSize > 1;
    if (closing
        || callGate.hasRules()
        || size < (stripesBatches ? MIN_STRIPED_BATCH_RANGE_SIZE : MIN_RANGE_SIZE)
        || (stripesBatches && options.mergesFetches())) {
      return false;
    }
    buffer.addRanges(pull, ordered, Math.ceilDiv(size, batchSize) * batchSize, batchSize);
    wake();
    return true;
  }

  /** Whether a call has messages of this source. The caller holds the lock. */
  boolean isRunning(Object source) {
    return calls.stream().anyMatch(call -> call.isFrom(source));
  }

  /**
   * Gives back the unstarted messages of a source. The caller holds the lock.
   *
   * @param running receives the source's messages that a listener has
   */
  void withdraw(Object source, Consumer<InFlightMessage> running) {
    queue.splitRanges(pull -> pull.source().equals(source));
    buffer.giveBackIf(message -> message.source().equals(source));
    calls.stream()
        .flatMap(call -> call.messages().stream())
        .filter(message -> message.source().equals(source))
        .forEach(running);
  }

  /** The one place that decides whether a call may start now. */
  private boolean mayStart() {
    return queue.hasReady()
        && !callGate.isRefusing()
        && (alone == null || alone.ageNanos(clientContext.clock().nanos()) >= ALONE_NANOS);
  }

  private void wake() {
    if (mayStart()) {
      threads.wakeOne();
    }
  }

  /** Runs calls until the pool stops, or has replaced this thread and has no place for it. */
  private void work() {
    while (!threads.isStopped()) {
      ListenerCall call = lock.get(this::takeOrWait);
      if (call != null && !run(call) && !lock.get(threads::rejoin)) {
        return;
      }
    }
  }

  private @Nullable ListenerCall takeOrWait() {
    lock.awaitUntil(() -> threads.isStopped() || mayStart());
    if (threads.isStopped()) {
      return null;
    }
    long nowNanos = clientContext.clock().nanos();
    MessageRange<InFlightMessage> range = queue.takeRange();
    List<InFlightMessage> messages = range == null ? takeMessages(nowNanos) : List.of();
    if (range == null && messages.isEmpty()) {
      lock.afterUnlock(onCapacity);
      return null;
    }
    var running = new RunningCall(clientContext.clock(), listening().callTimeout());
    var call =
        new ListenerCall(messages, range, running, callGate.onStart(messages.size()), nowNanos);
    calls.add(call);
    if (fitPrefetchToRate()) {
      lock.afterUnlock(onCapacity);
    }
    alone = call.isAlone() ? call : alone;
    wake();
    return call;
  }

  /** Returns false if the subscription has no rate. */
  private boolean fitPrefetchToRate() {
    OptionalInt perSecond = callGate.messagesPerSecond();
    perSecond.ifPresent(most -> prefetchLimiter.limitUnstarted(most, calls.size()));
    return perSecond.isPresent();
  }

  /** Takes the messages of the next call; none if the oldest ready message must not run now. */
  private List<InFlightMessage> takeMessages(long nowNanos) {
    int most = callGate.allowance(options.batchSize());
    List<InFlightMessage> messages =
        most == 0
            ? List.of()
            : queue.take(callGate::choose, most, (first, next) -> mayJoin(first, next, nowNanos));
    if (messages.isEmpty()) {
      return messages;
    }
    InFlightMessage first = messages.getFirst();
    if (!first.isValid(nowNanos)) {
      buffer.giveBack(first);
    } else if (invoker.isDeadAfterCrashes(first, options.checksInbox())) {
      buffer.report(first, invoker.deadAfterCrashes(first));
    } else if (first.isAlone() && !clientContext.aloneCalls().tryAcquire()) {
      buffer.backOff(first, nowNanos);
    } else {
      return messages;
    }
    return List.of();
  }

  private boolean mayJoin(InFlightMessage first, InFlightMessage next, long nowNanos) {
    boolean related =
        listening().isOrdered()
            ? first.batch().equals(next.batch())
                && first.message().queue() == next.message().queue()
            : first.batch().equals(next.batch()) || options.mergesFetches();
    return related && sharesCall(first, nowNanos) && sharesCall(next, nowNanos);
  }

  private boolean sharesCall(InFlightMessage message, long nowNanos) {
    return !message.isRepeated()
        && !message.isAlone()
        && !options.needsOwnCall(message.message())
        && message.isValid(nowNanos)
        && !invoker.hasNoAttemptLeft(message);
  }

  /** Returns false if the pool has given up on this thread in the meantime. */
  private boolean run(ListenerCall call) {
    MessageRange<InFlightMessage> range = call.range();
    if (!call.awaitConfirmations(clientContext.clock())) {
      return lock.get(() -> call.claim() && end(call, this::skipInvalid));
    }
    Throwable failure;
    if (range == null) {
      List<Received> messages = call.messages().stream().map(invoker::received).toList();
      if (invoker.hasNoAttemptLeft(call.messages().getFirst())) {
        call.running().denyAttempt(ListenerInvoker.CRASHED);
      }
      call.startTimeout(listening().callTimeout());
      failure = call.running().run(() -> invoker.call(messages));
    } else {
      failure = call.running().run(range::run);
    }
    long nowNanos = clientContext.clock().nanos();
    boolean claimed = lock.get(() -> onReturn(call, failure == null, nowNanos));
    if (claimed && failure != null) {
      onFailure(call, failure);
    }
    return claimed;
  }

  /** Returns a call's messages to the queue, which gives the invalid ones back. */
  private void skipInvalid(InFlightMessage message) {
    if (message.isAlone()) {
      buffer.giveBack(message);
    } else {
      queue.putBack(message);
    }
  }

  /** Settles a successful call. Returns false if another thread has claimed the call. */
  private boolean onReturn(ListenerCall call, boolean succeeded, long nowNanos) {
    if (!call.claim()) {
      return false;
    }
    MessageRange<InFlightMessage> range = call.range();
    if (range != null) {
      queue.split(range);
    }
    int count = call.messages().size() + (range == null ? 0 : range.finishedCount());
    prefetchLimiter.onHandled(Math.max(1, count), call.ageNanos(nowNanos));
    if (succeeded) {
      callGate.onSuccess(call.permit());
    }
    return !succeeded
        || end(call, message -> buffer.acknowledge(message, call.isLong(nowNanos), nowNanos));
  }

  /** Settles a claimed call that has failed. May block, and may run the failure handler. */
  private void onFailure(ListenerCall call, Throwable failure) {
    long nowNanos = clientContext.clock().nanos();
    boolean down = lock.get(() -> callGate.onFailure(call.permit(), call.messages(), failure));
    Consumer<InFlightMessage> settlement =
        invoker.settlementOf(call.messages(), failure, call.isLong(nowNanos), down, buffer);
    lock.run(() -> end(call, settlement));
  }

  /** Settles each message of a claimed call, and returns true. */
  private boolean end(ListenerCall call, Consumer<InFlightMessage> settlement) {
    calls.remove(call);
    callGate.onEnd();
    fitPrefetchToRate();
    call.messages().forEach(settlement);
    if (call.isAlone()) {
      // Until the broker knows the outcome, a crash in another call would blame this message.
      CompletableFuture<?> known = call.messages().getFirst().reported();
      lock.afterUnlock(() -> ClientFutures.whenComplete(known, (_, _) -> onAloneEnded(call)));
    }
    lock.afterUnlock(onCapacity);
    return true;
  }

  private void onAloneEnded(ListenerCall call) {
    clientContext.aloneCalls().release();
    lock.run(() -> {
      alone = call.equals(alone) ? null : alone;
      wake();
    });
  }

  /** Supervises the calls, ends backoffs and sends due reports. Called on the timer thread. */
  void tick() {
    lock.run(() -> {
      long nowNanos = clientContext.clock().nanos();
      for (ListenerCall call : calls) {
        call.tick(queue, nowNanos);
        if (call.isStuck(nowNanos) && call.claim()) {
          CallAbortedException reason = call.running().abortReason().orElseThrow();
          threads.replace(() -> onFailure(call, reason));
        }
      }
      if (closing) {
        buffer.giveBackBackingOff(_ -> true);
        boolean refusing = callGate.isRefusing();
        buffer.giveBackIf(_ -> refusing);
      }
      buffer.resumeDue(nowNanos);
      callGate.tick(calls.size() < listening().threads() && queue.hasReady());
      boolean idle = calls.size() < listening().threads() && !queue.hasReady();
      calls.forEach(
          call -> buffer.makeRoom(call.messages(), call.ageNanos(nowNanos), idle, nowNanos));
      reporters.removeIf(ProgressReporter::isFinished);
      reporters.forEach(reporter -> reporter.tick(nowNanos));
      wake();
    });
  }

  /** Returns the reason why calls cannot start or outcomes cannot be reported. */
  Optional<ClientException> currentFailure() {
    return lock.get(() ->
        threads.isExhausted()
            ? Optional.of(
                new ClientException(
                    ClientException.Kind.BUSY,
                    "the listener's threads do not return from aborted calls; a thread dump shows"
                        + " what they wait for"))
            : reporters.stream()
                .flatMap(reporter -> reporter.lastFailure().stream())
                .findFirst()
                .map(ClientFutures::failureOf)
                .or(() -> permits.lastFailure().filter(_ -> queue.hasReady())));
  }

  Optional<String> pauseReason() {
    return callGate.pauseReason();
  }

  /** Stops the fetching, and gives back the popped messages that lose no attempt by that. */
  void beginToClose() {
    lock.run(() -> {
      closing = true;
      buffer.giveBackIf(this::returnsAtClosing);
    });
  }

  private boolean returnsAtClosing(InFlightMessage message) {
    return threads.isStopped() || (listening().isPop() && message.isReportable());
  }

  /** Waits until no message runs or waits. Returns false if the deadline passes first. */
  boolean awaitCalls(LongSupplier deadlineNanos) throws InterruptedException {
    return await(
        () -> {
          if (threads.isStopped()) {
            abort(); // a commit may have deferred the abort
          }
          return buffer.isEmpty() && calls.isEmpty();
        },
        deadlineNanos);
  }

  /** Waits until the brokers have all outcomes. Returns false if the deadline passes first. */
  boolean awaitRequests(LongSupplier deadlineNanos) throws InterruptedException {
    return await(
        () -> requests.get() == 0 && reporters.stream().allMatch(ProgressReporter::isSettled),
        deadlineNanos);
  }

  private boolean await(Supplier<Boolean> condition, LongSupplier deadlineNanos)
      throws InterruptedException {
    while (!lock.get(condition)) {
      if (deadlineNanos.getAsLong() - clientContext.clock().nanos() <= 0) {
        return false;
      }
      clientContext.clock().sleep(POLL_INTERVAL_MS);
    }
    return true;
  }

  /** Aborts the running calls, gives the other messages back, and lets the threads end. */
  void abort() {
    lock.run(() -> {
      closing = true;
      threads.stop();
      queue.splitRanges(_ -> true);
      buffer.giveBackIf(_ -> true);
      for (ListenerCall call : calls) {
        call.running().abort(new CallAbortedException("the call was aborted by a shutdown", false));
      }
    });
  }

  /** Gives back the messages of the aborted calls whose threads have not returned. */
  void abandonCalls() {
    lock.run(() -> {
      for (ListenerCall call : List.copyOf(calls)) {
        if (call.claim()) {
          end(call, buffer::giveBack);
        }
      }
    });
  }

  @Override
  public String toString() {
    return invoker.toString();
  }
}
