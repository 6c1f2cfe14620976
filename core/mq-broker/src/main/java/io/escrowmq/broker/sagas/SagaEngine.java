package io.escrowmq.broker.sagas;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.forwarding.ShardForwarder;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.saga.coordinator.SagaInstance;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.tx.OperatorDecisions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes sagas. The engine is the only reader of {@link SagaDesk#TOPIC}, whose messages (events)
 * are starts, cancellations and replies. The engine is also the only writer of saga rows, and
 * writes one batch at a time. All of its state is also in the store, so startup reads one row
 * regardless of the number of open sagas. The engine is idle until the first saga arrives.
 * Thread-safe.
 */
public final class SagaEngine implements AutoCloseable, BrokerFeature.QueueWatcher {
  /** How long a saga is retained after it ends. */
  public static final Duration RETENTION = Duration.ofDays(7);

  private static final Logger LOG = LoggerFactory.getLogger(SagaEngine.class);
  private static final ReadLimits EVENT_READ_LIMITS = new ReadLimits(256, 1 << 20);
  private static final int MAX_ROWS_PER_SCAN = 256;
  private static final int MAX_CATCH_UP_BATCHES = 100;
  private static final long POLL_INTERVAL_MS = 250;
  private static final long MIN_POLL_INTERVAL_MS = 25;
  private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(10);

  private final Storage storage;
  private final BrokerRuntime runtime;
  private final BrokerAdmissionControl admissionControl;
  private final SagaMessageEncoder messageEncoder;
  private final StoredAuditLog audit;
  private final BrokerCounters counters;
  private final SagaRouter router;
  private final ShardForwarder forwarder;
  private final SagaCanceller canceller;
  private final SagaTables tables;
  private final SagaCache cache;
  private final SagaClock clock;
  private final SagaMetrics metrics = new SagaMetrics();

  /**
   * Held while a batch is built and written. The lock is fair, so that an operator's action need
   * not wait until the backlog of events is processed.
   */
  private final ReentrantLock writeLock = new ReentrantLock(true);

  /**
   * The number of {@link #wake} calls that have not been handled. {@code run} is in progress while
   * the number is positive.
   */
  private final AtomicInteger wakes = new AtomicInteger();

  private final AtomicBoolean polling = new AtomicBoolean();

  /**
   * The store's secret, from which saga ids are derived. Null until the in-memory state is known to
   * match the store, and again after a failure.
   */
  private @Nullable String secret;

  private volatile boolean failing;
  private volatile boolean closed;

  public SagaEngine(
      Storage storage,
      BrokerRuntime runtime,
      BrokerAdmissionControl admissionControl,
      SagaMessageEncoder messageEncoder,
      StoredAuditLog audit,
      BrokerCounters counters,
      SagaRouter router,
      ShardForwarder forwarder,
      Authority authority) {
    this.storage = storage;
    this.runtime = runtime;
    this.admissionControl = admissionControl;
    this.messageEncoder = messageEncoder;
    this.audit = audit;
    this.counters = counters;
    this.router = router;
    this.forwarder = forwarder;
    this.canceller = new SagaCanceller(authority, audit);
    this.tables = new SagaTables(storage.tables());
    this.cache = new SagaCache(tables);
    this.clock = new SagaClock(runtime.time());
  }

  /** Resumes from the progress in the store. Blocks to read one row. */
  @Override
  public void start() {
    if (isUsed()) {
      metrics.progress = tables.progress();
      clock.start(metrics.progress.timerMs());
      startPolling();
    } else if (!messageEncoder.topics().isSagaTopic(SagaDesk.TOPIC)) {
      LOG.warn(
          "sagas are disabled because an application topic is named {}: move its messages"
              + " to another topic, and delete it",
          SagaDesk.TOPIC);
    }
  }

  /**
   * Returns the admin service for sagas.
   *
   * @param fourEyes the rule for approval by two operators, which is the same as for transactions
   */
  public SagaDesk admin(OperatorDecisions.FourEyes fourEyes) {
    return new BrokerSagaAdmin(
        this, storage, runtime, admissionControl, messageEncoder, audit, fourEyes);
  }

  SagaRouter router() {
    return router;
  }

  SagaCanceller canceller() {
    return canceller;
  }

  boolean isUsed() {
    TopicManager topicManager = messageEncoder.topics();
    return topicManager.find(SagaDesk.TOPIC) != null && topicManager.isSagaTopic(SagaDesk.TOPIC);
  }

  /** Returns the queue to watch for new messages, for stores that must be polled. */
  @Override
  public Set<QueueId> watchedQueues() {
    return isUsed() ? Set.of(SagaTables.EVENTS) : Set.of();
  }

  /** Called when a queue has new messages. Never blocks. */
  @Override
  public void appended(QueueId queue) {
    if (queue.equals(SagaTables.EVENTS) && isUsed()) {
      startPolling();
      if (!failing) {
        wake();
      }
    }
  }

  /** Returns the offset of the next event that the store's saga engine will read. Blocks. */
  public static long readUntil(Tables tables) {
    return new SagaTables(tables).progress().offset();
  }

  /** Returns the start time of the store's oldest open saga, or the largest time. Blocks. */
  @SuppressWarnings("DistinctVarargsChecker")
  public static long oldestOpenMs(Tables tables) {
    SagaTables sagas = new SagaTables(tables);
    // One pass can miss a saga that moves to a status which the pass has already read.
    return Math.min(sagas.oldestOpenMs(), sagas.oldestOpenMs());
  }

  private void startPolling() {
    if (!polling.get() && polling.compareAndSet(false, true)) {
      schedulePoll();
    }
  }

  private void schedulePoll() {
    // Fixed ticks would gather the retries that jitter has spread.
    long dueInMs = metrics.nextTimerMs - clock.timerMs();
    long delayMs =
        failing ? POLL_INTERVAL_MS : Math.clamp(dueInMs, MIN_POLL_INTERVAL_MS, POLL_INTERVAL_MS);
    var _ =
        runtime
            .scheduler()
            .after(
                delayMs,
                () -> {
                  if (!closed) {
                    if (failing || metrics.nextTimerMs <= clock.timerMs() || mustSaveClock()) {
                      wake();
                    }
                    schedulePoll();
                  }
                });
  }

  private void wake() {
    if (!closed && wakes.getAndIncrement() == 0) {
      runtime.workers().execute(this::run);
    }
  }

  private void run() {
    int handledWakes;
    do {
      handledWakes = wakes.get();
      work();
    } while (wakes.addAndGet(-handledWakes) > 0);
  }

  private void work() {
    try {
      boolean more = true;
      while (more && !closed) {
        more = write(this::fill);
      }
      if (failing) {
        failing = false;
        // Run again, because events that arrived during the failure did not wake the engine.
        wakes.incrementAndGet();
        LOG.info("saga processing has resumed");
      }
    } catch (RuntimeException e) {
      counters.backgroundErrors.increment();
      if (!failing && !closed) {
        BrokerExceptions.logRetry(LOG, "processing sagas", e);
      }
      failing = true;
    }
  }

  /**
   * Lets the callback fill a batch, and writes the batch unless the callback returns false. Blocks.
   *
   * @throws BrokerException if the batch is not known to have been written
   */
  boolean write(Predicate<SagaBatch> filling) {
    lock();
    boolean known = false;
    try {
      admissionControl.checkOpen();
      if (secret == null) {
        load();
      }
      SagaBatch batch =
          new SagaBatch(
              storage, admissionControl, messageEncoder, audit, counters, cache, metrics, clock);
      boolean filled = filling.test(batch);
      if (filled) {
        batch.write(forwarder);
      }
      known = true;
      return filled;
    } finally {
      if (!known) {
        secret = null;
        metrics.nextTimerMs = 0;
      }
      writeLock.unlock();
    }
  }

  private void lock() {
    try {
      if (!writeLock.tryLock(LOCK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new BrokerException(
            ErrorCode.STORE_UNAVAILABLE,
            "the saga engine has been waiting for the store for "
                + LOCK_TIMEOUT.toSeconds()
                + " s; the request was not applied",
            "Check the store's health, and try again.");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "the broker is stopping; the request was not applied",
          "Send the request to the broker that is serving now.",
          e);
    }
  }

  /**
   * Reloads the engine's state from the store. First writes a batch that changes nothing and waits
   * for it, because an earlier batch with an unknown outcome may still be in flight.
   */
  private void load() {
    long storeMs = StoreWrites.atomic(storage, SagaTables.barrier()).storeTimeMs();
    cache.clear();
    metrics.progress = tables.progress();
    clock.start(metrics.progress.timerMs());
    clock.written(metrics.progress.timerMs(), storeMs);
    secret = tables.secret();
  }

  /**
   * Processes timers and events in time order, so that a queued reply takes effect before a later
   * timeout.
   */
  private boolean fill(SagaBatch batch) {
    long from = metrics.progress.offset();
    SagaEventProcessor processor =
        new SagaEventProcessor(batch, Objects.requireNonNull(secret), metrics, audit, canceller);
    try (MessageBatch events = storage.log().read(SagaTables.EVENTS, from, EVENT_READ_LIMITS)) {
      if (from < events.bounds().min()) {
        processor.skipLost(from, events.bounds().min());
        return true;
      }
      List<Message> waiting = events.messages();
      long waitedMs =
          waiting.isEmpty() ? 0 : batch.time.wallMs() - waiting.getFirst().storeTimeMs();
      boolean fired = waitedMs >= 0 && fireTimers(batch, batch.time.timerMs() - waitedMs);
      long next = from + processor.process(waiting, router);
      batch.readUntil(next);
      // Once all events are processed, fire the timers that are due now. The first call of
      // fireTimers is skipped while the wall clock is behind the store's time, because the age of
      // an event is then unknown.
      if (!fired && next >= events.bounds().max()) {
        fired = fireTimers(batch, batch.time.timerMs());
      }
      return fired || next > from || mustSaveClock();
    }
  }

  private boolean mustSaveClock() {
    return clock.needsSaving() && metrics.progress.hasOpenSagas();
  }

  /**
   * Processes the starts and replies that are stored at the time of the call, so that their senders
   * see the effects. Blocks.
   */
  void catchUp() {
    long until = storage.log().bounds(SagaTables.EVENTS).max();
    for (int batches = 0; metrics.progress.offset() < until; batches++) {
      if (batches == MAX_CATCH_UP_BATCHES) {
        throw new BrokerException(
            ErrorCode.STORE_UNAVAILABLE,
            "the saga engine has a backlog of starts and replies; the request was not applied",
            "Try again later.");
      }
      var _ = write(this::fill);
    }
  }

  SagaEndWaiters.Waiter waiterFor(String sagaId) {
    return metrics.endWaiters.register(sagaId);
  }

  List<SagaDesk.SharedStep> sharedSteps() {
    return metrics.sharedSteps.sharedSteps(clock.timerMs());
  }

  private boolean fireTimers(SagaBatch batch, long untilMs) {
    if (metrics.nextTimerMs > untilMs) {
      return false;
    }
    List<SagaTables.TimedEntry> timers = tables.timers(metrics.nextTimerMs, MAX_ROWS_PER_SCAN);
    boolean fired = false;
    for (SagaTables.TimedEntry timer : timers) {
      metrics.nextTimerMs = timer.atMs();
      if (timer.atMs() > untilMs || batch.isFull()) {
        return fired;
      }
      batch.add(new Mutation.Delete(SagaTables.TIMERS, timer.key()));
      batch
          .saga(timer.id())
          .ifPresent(saga -> batch.add(batch.stateMachine(saga).tick(clock.servingSinceMs())));
      fired = true;
    }
    if (timers.size() < MAX_ROWS_PER_SCAN) {
      metrics.nextTimerMs = SagaInstance.NEVER;
    }
    return fired;
  }

  /** Treats the sagas that were started up to the given time as restored. Does not block. */
  public void setRewoundAtMs(long atMs) {
    clock.rewoundAtMs = atMs;
  }

  /** Asks the services again for the deferred replies that a rewind may have lost. Blocks. */
  public void repeatDeferredCommands() {
    for (SagaStatus status : SagaStatus.values()) {
      List<SagaTables.TimedEntry> page =
          status.isOpen() ? tables.listed(status, Optional.empty(), MAX_ROWS_PER_SCAN) : List.of();
      while (!page.isEmpty()) {
        page = tables.listed(status, Optional.of(repeatDeferredCommands(page)), MAX_ROWS_PER_SCAN);
      }
    }
  }

  /** Handles as many entries as fit into one batch, and returns the key of the last. */
  private Bytes repeatDeferredCommands(List<SagaTables.TimedEntry> page) {
    AtomicInteger handled = new AtomicInteger();
    var _ =
        write(batch -> {
          while (handled.get() < page.size() && !batch.isFull()) {
            batch
                .saga(page.get(handled.getAndIncrement()).id())
                .ifPresent(saga -> batch.add(batch.stateMachine(saga).repeatDeferredCommands()));
          }
          return true;
        });
    return page.get(handled.get() - 1).key();
  }

  @Override
  public void applyRetention(RetentionClock clock) {
    long beforeMs = clock.storedBefore(RETENTION);
    for (SagaStatus status : List.of(SagaStatus.COMPLETE, SagaStatus.UNDONE)) {
      Optional<Bytes> after =
          Optional.of(SagaTables.listKey(status, Math.max(0, beforeMs - 1), ""));
      boolean more = metrics.progress.count(status) > 0;
      while (more && !closed) {
        more =
            write(batch -> {
              List<SagaTables.TimedEntry> old = tables.listed(status, after, MAX_ROWS_PER_SCAN);
              old.stream()
                  .takeWhile(_ -> !batch.isFull())
                  .forEach(entry -> batch.delete(status, entry));
              return !old.isEmpty();
            });
      }
    }
  }

  /** Adds the saga statistics, omitting those that the store fails to provide. */
  @Override
  public void addTo(Map<String, Long> statistics) {
    metrics.addTo(statistics);
    statistics.put(
        BrokerStatistics.SAGAS_STEPS_ALTERNATING,
        metrics.sharedSteps.alternatingSteps(clock.timerMs()));
    try {
      metrics.addWaiting(statistics, storage, isUsed(), runtime.time().nowMs());
    } catch (StorageException e) {
      // The failure is only counted, because the store's health check reports the cause.
      counters.backgroundErrors.increment();
    }
  }

  @Override
  public void close() {
    closed = true;
    metrics.endWaiters.close();
  }
}
