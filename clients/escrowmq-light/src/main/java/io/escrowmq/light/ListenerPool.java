package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.FetchedBatch;
import io.escrowmq.light.internal.GroupDefaults;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.light.internal.ListenerThreadFactory;
import io.escrowmq.light.internal.MessageView;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PrefetchLimiter;
import io.escrowmq.light.internal.ProgressGate;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.StoredMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a subscription's listener on a thread pool and tracks the in-flight messages. Thread-safe.
 */
final class ListenerPool {

  private static final Logger log = LoggerFactory.getLogger(ListenerPool.class);

  /** The interval between checks whether all messages are settled. */
  private static final long POLL_INTERVAL_MS = 5;

  /**
   * The minimum number of messages for a {@link BulkListenerJob}. With fewer messages, the gain is
   * not worth the risk that a slow message delays the others.
   */
  private static final int MIN_BULK_SIZE = 16;

  private final ClientContext clientContext;

  private final BatchListener batchListener;
  private final PrefetchLimiter prefetchLimiter;
  private final ThreadPoolExecutor threads;
  private final Set<FetchedBatch> fetchedBatches = ConcurrentHashMap.newKeySet();
  private final Set<BulkListenerJob> runningInBulk = ConcurrentHashMap.newKeySet();
  private final Queue<ListenerJob> backingOff = new ConcurrentLinkedQueue<>();
  private final AtomicInteger unsettled = new AtomicInteger();
  private final Runnable onCapacity;
  private volatile Listening listening;
  private boolean joined;
  private volatile State state = State.OPEN;

  private enum State {
    OPEN,
    CLOSING,
    ABANDONED
  }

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
    this.listening = listening;
    this.batchListener = batchListener;
    this.onCapacity = onCapacity;
    this.prefetchLimiter =
        new PrefetchLimiter(
            !listening.isPop(),
            listening.isOrdered(),
            listening.threads(),
            batchListener.options().batchSize());
    this.threads =
        new ThreadPoolExecutor(
            listening.threads(),
            listening.threads(),
            0,
            TimeUnit.SECONDS,
            // The prefetch limit bounds this queue. With only one thread, the queue is a deque, so
            // that takeOver can insert jobs at the front.
            listening.threads() == 1 ? new LinkedBlockingDeque<>() : new LinkedBlockingQueue<>(),
            new ListenerThreadFactory(
                listening.consumerGroupSpec().name(), batchListener.options().threads()),
            (task, closed) -> task.run()); // after shutdown, a job only gives its messages back
  }

  /**
   * Starts one listener thread, which keeps the JVM running. The others start when messages arrive.
   */
  void start() {
    threads.prestartCoreThread();
    if (!batchListener.options().threads().equals(ListenerOptions.PLATFORM_THREADS)) {
      ListenerThreadFactory.keepJvmAlive(threads);
    }
  }

  ClientClock clock() {
    return clientContext.clock();
  }

  Listening listening() {
    return listening;
  }

  /** Adopts the group's settings once, before the first fetch. */
  synchronized void onHeartbeat(InboundFrame response) {
    if (!joined) {
      joined = true;
      listening = listening.withDefaults(GroupDefaults.of(response));
      prefetchLimiter.setOrdered(listening.isOrdered());
    }
  }

  ProgressGate gate() {
    return batchListener.options().gate();
  }

  int batchSize() {
    return batchListener.options().batchSize();
  }

  ListenerOptions options() {
    return batchListener.options();
  }

  PrefetchLimiter prefetchLimiter() {
    return prefetchLimiter;
  }

  void signalCapacity() {
    onCapacity.run();
  }

  int demand() {
    return prefetchLimiter.demand();
  }

  /**
   * Returns the counter that closing waits for: the fetched messages that are not yet acknowledged
   * or returned to the broker, plus the pop requests in flight.
   */
  AtomicInteger unsettled() {
    return unsettled;
  }

  boolean isClosing() {
    return state != State.OPEN;
  }

  /** Whether no further listener call may start. */
  boolean isAbandoned() {
    return state == State.ABANDONED;
  }

  /** Submits the messages of one response for processing. Does not block. */
  void accept(List<InFlightMessage> messages, int bytes) {
    FetchedBatch fetchedBatch =
        register(messages.size(), bytes, lease -> messages.forEach(one -> one.renew(lease)));
    if (listening.isOrdered()) {
      messages.stream()
          .collect(Collectors.groupingBy(lease -> lease.message().queue()))
          .values()
          .forEach(queue -> submit(new ListenerJob(this, fetchedBatch, queue, batchSize())));
    } else {
      forEachCall(fetchedBatch, messages, this::submit);
    }
  }

  /**
   * Submits the messages of one pull. If the listener is fast and unordered, each thread gets a
   * range of messages as a {@link BulkListenerJob}; otherwise this method works like {@link
   * #accept}.
   */
  void acceptPulled(BulkListenerJob.Source source, int bytes) {
    int count = source.messages().size();
    int bulkSize = Math.min(count, prefetchLimiter.bulkSize());
    if (listening.isOrdered()
        || bulkSize < MIN_BULK_SIZE
        || (options().separatesRequests()
            && source.messages().stream().anyMatch(options()::needsOwnCall))) {
      accept(source.inFlight(0, count, false), bytes);
      return;
    }
    FetchedBatch fetchedBatch = register(count, bytes, lease -> {});
    prefetchLimiter.onBulkChanged(count, fetchedBatch.bytesEach());
    int step = (bulkSize + batchSize() - 1) / batchSize() * batchSize();
    for (int from = 0; from < count; from += step) {
      BulkListenerJob job =
          new BulkListenerJob(this, fetchedBatch, source, from, Math.min(count, from + step));
      threads.execute(() -> {
        runningInBulk.add(job);
        job.run();
        runningInBulk.remove(job);
        onCapacity.run();
      });
    }
  }

  private FetchedBatch register(int count, int bytes, Consumer<Duration> renewal) {
    FetchedBatch fetchedBatch =
        new FetchedBatch(count, bytes, renewal, clientContext.clock().nanos());
    unsettled.addAndGet(count);
    fetchedBatches.add(fetchedBatch);
    prefetchLimiter.onFetched(count, bytes);
    return fetchedBatch;
  }

  /** Creates one job for each listener call. */
  private void forEachCall(
      FetchedBatch fetchedBatch, List<InFlightMessage> messages, Consumer<ListenerJob> action) {
    int batch = batchSize();
    for (int from = 0; from < messages.size(); from += batch) {
      List<InFlightMessage> slice = messages.subList(from, Math.min(messages.size(), from + batch));
      action.accept(new ListenerJob(this, fetchedBatch, slice, batch));
    }
  }

  private void submit(ListenerJob job) {
    threads.execute(queuedTask(job));
  }

  /**
   * Returns the task that runs a job. The job's messages count against the prefetch limit until the
   * task has run.
   */
  private Runnable queuedTask(ListenerJob job) {
    prefetchLimiter.onQueued(job.remaining(), job.bytesEach());
    boolean merges = batchListener.options().mergesFetches() && !listening.isOrdered();
    return new ListenerJob.ListenerTask(this, job, merges ? threads.getQueue() : null);
  }

  /** Records that a job, which was queued with {@code count} messages, has run. */
  void onJobRun(ListenerJob job, int count) {
    prefetchLimiter.onDequeued(count, job.bytesEach());
    backOffIfUnfinished(job);
    onCapacity.run();
  }

  private void backOffIfUnfinished(ListenerJob job) {
    if (job.remaining() > 0) {
      backingOff.add(job);
    }
  }

  /**
   * Records that a {@link BulkListenerJob}, which started at {@code sinceNanos}, has processed
   * {@code count} messages.
   */
  void onFinishedInBulk(FetchedBatch fetchedBatch, int count, long sinceNanos) {
    if (count > 0) {
      long nowNanos = clientContext.clock().nanos();
      fetchedBatch.recordProgress(nowNanos);
      prefetchLimiter.onHandled(count, nowNanos - sinceNanos);
      onSettled(fetchedBatch, count);
      unsettled.addAndGet(-count);
    }
  }

  /**
   * Submits a {@link ListenerJob} for each listener call that a {@link BulkListenerJob} has not
   * started. The bulk job's {@code bulkSize} messages stop counting against the prefetch limit, so
   * that one blocked call does not stop the fetching. If the pool has only one thread, the new jobs
   * run before all waiting jobs, which keeps each queue's messages in offset order.
   */
  void takeOver(FetchedBatch fetchedBatch, List<InFlightMessage> messages, int bulkSize) {
    if (threads.getQueue() instanceof BlockingDeque<Runnable> deque) {
      List<Runnable> tasks = new ArrayList<>();
      forEachCall(fetchedBatch, messages, job -> tasks.add(queuedTask(job)));
      Collections.reverse(tasks);
      for (Runnable task : tasks) {
        deque.addFirst(task);
        if (threads.isShutdown() && deque.remove(task)) {
          task.run();
        }
      }
    } else {
      forEachCall(fetchedBatch, messages, this::submit);
    }
    prefetchLimiter.onBulkChanged(-bulkSize, fetchedBatch.bytesEach());
  }

  /** Handles, on the calling listener thread, the messages of a failed call of a bulk job. */
  void continueAfterFailure(
      FetchedBatch fetchedBatch, List<InFlightMessage> messages, Throwable failure) {
    ListenerJob job = new ListenerJob(this, fetchedBatch, messages, batchSize());
    job.runAfter(failure);
    backOffIfUnfinished(job);
  }

  Received received(InFlightMessage inFlightMessage, int localFailures) {
    Received.Origin origin =
        new Received.Origin(
            clientContext,
            inFlightMessage.broker(),
            listening.isOrdered(),
            inFlightMessage.firstNewOffset());
    return received(inFlightMessage.message(), origin, localFailures);
  }

  Received received(MessageView message, Received.Origin origin, int localFailures) {
    boolean isCopy =
        message.topic().startsWith("%")
            && message.topic().equals(listening.consumerGroupSpec().retryTopic());
    String topic =
        isCopy
            ? message.stored().property(PropertyCodec.RETRY_TOPIC).orElse(message.topic())
            : message.topic();
    return new Received(message, topic, 1 + message.earlierAttempts() + localFailures, origin);
  }

  /**
   * Sends a failed message back to the broker for a retry or as a dead letter, and waits. Returns
   * false if the broker did not take the message.
   */
  boolean sendBack(
      InFlightMessage inFlightMessage, int delayLevel, int attempt, FailureSummary failure) {
    if (listening.isBroadcast()) {
      return false;
    }
    inFlightMessage.beforeSendBack();
    StoredMessage message = inFlightMessage.message().stored();
    OptionalInt maxAttempts = listening.failurePolicy().attempts();
    boolean isLast = attempt >= maxAttempts.orElse(Integer.MAX_VALUE);
    OutboundRequest back =
        listening.consumerGroupSpec().sendBack(message, delayLevel, attempt, failure);
    maxAttempts.ifPresent(limit -> back.with("maxReconsumeTimes", limit - 1));
    try {
      // A send-back names the message by its position in the broker's store. Send the whole message
      // instead in two cases. First, if this is the last attempt and the broker has not counted the
      // local retries before it. Second, if the send-back fails, which may mean that the broker has
      // deleted the message.
      if ((isLast && attempt > message.earlierAttempts() + 1)
          || send(inFlightMessage, back, Set.of(ProtocolCodes.SYSTEM_ERROR)).code()
              != ProtocolCodes.SUCCESS) {
        send(
            inFlightMessage,
            listening.consumerGroupSpec().copy(message, delayLevel, attempt, maxAttempts, failure),
            Set.of());
      }
      return true;
    } catch (ClientException e) {
      log.warn("{}; retrying the message locally", e.getMessage());
      return false;
    }
  }

  private InboundFrame send(
      InFlightMessage inFlightMessage, OutboundRequest request, Set<Integer> acceptedCodes) {
    String description = "sending back message " + inFlightMessage.message().stored().id();
    return ClientFutures.await(
        clientContext.send(inFlightMessage.broker(), request, description, acceptedCodes),
        () -> description);
  }

  /** Calls the listener. Returns the exception that the listener threw, or null. */
  @Nullable Throwable call(List<Received> messages, FetchedBatch fetchedBatch) {
    long before = clientContext.clock().nanos();
    Throwable failure = failureOf(messages);
    long after = clientContext.clock().nanos();
    fetchedBatch.recordProgress(after);
    prefetchLimiter.onHandled(messages.size(), after - before);
    emitHandled(messages, after - before, failure);
    return failure;
  }

  /** Like {@link #call}, but reads the clock only if the application listens to events. */
  @Nullable Throwable callUntimed(List<Received> messages) {
    if (!clientContext.transport().hasEvents()) {
      return failureOf(messages);
    }
    long before = clientContext.clock().nanos();
    Throwable failure = failureOf(messages);
    emitHandled(messages, clientContext.clock().nanos() - before, failure);
    return failure;
  }

  private void emitHandled(List<Received> messages, long nanos, @Nullable Throwable failure) {
    clientContext
        .transport()
        .emit(events ->
            events.handled(
                messages.get(0).topic(),
                listening.consumerGroupSpec().name(),
                messages.size(),
                nanos,
                failure != null));
  }

  private @Nullable Throwable failureOf(List<Received> messages) {
    try {
      batchListener.listener().handle(Collections.unmodifiableList(messages));
      return null;
    } catch (Throwable e) { // catch everything that application code throws, including errors
      return e;
    } finally {
      clearInterrupt();
    }
  }

  /**
   * Clears an interrupt flag that application code has left set. Otherwise the thread could not
   * wait for the broker to take a failed message back, and would treat a send-back that succeeds as
   * failed. The interrupt from {@link #abandon} stays set.
   */
  void clearInterrupt() {
    if (Thread.interrupted() && isAbandoned()) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Records that {@code count} messages of the batch are settled. Once all are, the batch's leases
   * are no longer renewed.
   */
  void onSettled(FetchedBatch fetchedBatch, int count) {
    if (fetchedBatch.complete(count)) {
      fetchedBatches.remove(fetchedBatch);
    }
  }

  /** Renews leases and resubmits the jobs whose backoff has elapsed. Called on the timer thread. */
  void tick() {
    long now = clientContext.clock().nanos();
    fetchedBatches.forEach(fetchedBatch -> fetchedBatch.renewIfDue(listening.leaseTime(), now));
    runningInBulk.forEach(BulkListenerJob::splitIfSlow);
    for (ListenerJob job : List.copyOf(backingOff)) {
      if ((isClosing() || job.isDue(now)) && backingOff.remove(job)) {
        submit(job);
      }
    }
  }

  /**
   * Whether the listener has made no progress for so long that its leases are no longer renewed.
   */
  boolean isStalled() {
    long now = clientContext.clock().nanos();
    return fetchedBatches.stream().anyMatch(fetchedBatch -> fetchedBatch.isStalled(now));
  }

  /** Marks the pool as closing, which makes the subscription stop fetching messages. */
  synchronized void beginToClose() {
    if (state == State.OPEN) {
      state = State.CLOSING;
    }
  }

  /** Waits until all messages are settled. Returns false if the deadline passes first. */
  boolean awaitSettled(long deadlineNanos) throws InterruptedException {
    while (unsettled.get() > 0 && deadlineNanos - clientContext.clock().nanos() > 0) {
      clock().sleep(POLL_INTERVAL_MS);
    }
    return unsettled.get() == 0;
  }

  /**
   * Interrupts the listeners, and gives the messages that no listener has started back to the
   * broker.
   */
  void abandon() {
    synchronized (this) {
      state = State.ABANDONED;
    }
    runningInBulk.forEach(BulkListenerJob::splitRest);
    threads.shutdownNow().forEach(Runnable::run);
    for (ListenerJob job = backingOff.poll(); job != null; job = backingOff.poll()) {
      job.run();
    }
  }

  @Override
  public String toString() {
    return "The listener of " + listening;
  }
}
