package io.escrowmq.broker.sagas;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.Background;
import io.escrowmq.broker.runtime.ClockWatch;
import io.escrowmq.broker.runtime.Counters;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.runtime.Gate;
import io.escrowmq.broker.topics.Topics;
import io.escrowmq.saga.coordinator.Digests;
import io.escrowmq.saga.coordinator.Event;
import io.escrowmq.saga.coordinator.EventReader;
import io.escrowmq.saga.coordinator.Saga;
import io.escrowmq.saga.coordinator.Turn;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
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
 * Executes sagas. The engine is the only reader of {@link SagaDesk#TOPIC} and the only writer of saga rows, and writes one batch at a time. All of its state is also in the store, so startup reads one row regardless of the number of open sagas. The engine is idle until the first saga arrives. Thread-safe.
 */
public final class SagaEngine implements AutoCloseable {
  /**
   * How long a saga is retained after it ends.
   */
  public static final Duration KEPT = Duration.ofDays(7);

  private static final Logger LOG = LoggerFactory.getLogger(SagaEngine.class);
  private static final ReadLimits EVENTS_AT_ONCE = new ReadLimits(256, 1 << 20);
  private static final int ROWS_AT_ONCE = 256;
  private static final long LOOK_MS = 250;
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private final World world;
  private final SagaTables tables;
  private final SagaCache cache;
  private final SagaFigures figures = new SagaFigures();

  /**
   * Held while a batch is built and written. The lock is fair, so that operators need not wait until all events are processed.
   */
  private final ReentrantLock writing = new ReentrantLock(true);

  /**
   * The number of {@link #wake} calls that have not been handled. A run is in progress while it is positive.
   */
  private final AtomicInteger wakes = new AtomicInteger();

  private final AtomicBoolean looking = new AtomicBoolean();

  /**
   * Null until the in-memory state is known to match the store, and again after a failure.
   */
  private @Nullable String secret;

  private volatile boolean troubled;
  private volatile boolean closed;

  /**
   * The components that the engine uses.
   */
  public record World(
      Storage storage,
      Background background,
      Gate gate,
      SagaMail mail,
      StoredAuditLog audit,
      Counters counters,
      ClockWatch clock) {}

  public SagaEngine(World world) {
    this.world = world;
    this.tables = new SagaTables(world.storage().tables());
    this.cache = new SagaCache(tables);
  }

  /**
   * Resumes from the progress in the store. Blocks to read one row.
   */
  public void start() {
    if (isUsed()) {
      figures.progress = tables.progress();
      keepLooking();
    } else if (!world.mail().topics().isOfSagas(SagaDesk.TOPIC)) {
      LOG.warn(
          "sagas are disabled because an application topic is named {}: move its messages" + " to another topic, and delete it",
          SagaDesk.TOPIC);
    }
  }

  private boolean isUsed() {
    Topics topics = world.mail().topics();
    return topics.find(SagaDesk.TOPIC) != null && topics.isOfSagas(SagaDesk.TOPIC);
  }

  /**
   * Returns the queue to watch for new messages, for stores that must be polled.
   */
  public Set<QueueId> waitedFor() {
    return isUsed() ? Set.of(SagaTables.EVENTS) : Set.of();
  }

  /**
   * Called when a queue has new messages. Never blocks.
   */
  public void appended(QueueId queue) {
    if (queue.equals(SagaTables.EVENTS) && isUsed()) {
      keepLooking();
      if (!troubled) {
        wake();
      }
    }
  }

  /**
   * Returns the offset of the next event that the store's saga engine will read. Blocks.
   */
  public static long readUntil(Tables tables) {
    return new SagaTables(tables).progress().offset();
  }

  private void keepLooking() {
    if (!looking.get() && looking.compareAndSet(false, true)) {
      lookLater();
    }
  }

  private void lookLater() {
    var _ =
        world
            .background()
            .scheduler()
            .after(
                LOOK_MS,
                () -> {
                  if (!closed) {
                    if (troubled || figures.nextTimerMs <= nowMs()) {
                      wake();
                    }
                    lookLater();
                  }
                });
  }

  private void wake() {
    if (!closed && wakes.getAndIncrement() == 0) {
      world.background().workers().execute(this::run);
    }
  }

  private void run() {
    int heard;
    do {
      heard = wakes.get();
      work();
    } while (wakes.addAndGet(-heard) > 0);
  }

  private void work() {
    try {
      boolean more = true;
      while (more && !closed) {
        more = write(this::fill);
      }
      if (troubled) {
        troubled = false;
        wakes.incrementAndGet(); // for events that arrived during the failure and did not wake the engine
        LOG.info("saga processing has resumed");
      }
    } catch (RuntimeException e) {
      world.counters().backgroundErrors.increment();
      if (!troubled && !closed) {
        Failures.sayAgain(LOG, "processing sagas", e);
      }
      troubled = true;
    }
  }

  /**
   * Lets the callback fill a batch, and writes the batch unless the callback returns false. Blocks.
   * @throws BrokerException if the batch is not known to have been written
   */
  boolean write(Predicate<SagaBatch> filling) {
    lock();
    boolean known = false;
    try {
      world.gate().checkOpen();
      if (secret == null) {
        load();
      }
      SagaBatch batch = new SagaBatch(world, cache, figures);
      boolean filled = filling.test(batch);
      if (filled) {
        batch.write();
      }
      known = true;
      return filled;
    } finally {
      if (!known) {
        secret = null;
        figures.nextTimerMs = 0;
      }
      writing.unlock();
    }
  }

  private void lock() {
    try {
      if (!writing.tryLock(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new BrokerException(
            ErrorCode.STORE_UNAVAILABLE,
            "the saga engine has been waiting for the store for " + PATIENCE.toSeconds() + " s; nothing was done",
            "Check the store's health, and try again.");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "the broker is stopping; nothing was done",
          "Send the request to the broker that is serving now.",
          e);
    }
  }

  /**
   * Reloads the state after a write barrier, because a batch with an unknown outcome may still be in flight.
   */
  private void load() {
    var _ = Failures.await(world.storage().write(SagaTables.barrier()));
    cache.clear();
    figures.progress = tables.progress();
    secret = tables.secret();
  }

  /**
   * Processes timers and events in time order, so that a queued reply takes effect before a later timeout.
   */
  private boolean fill(SagaBatch batch) {
    long from = figures.progress.offset();
    try (MessageBatch events =
        world.storage().log().read(SagaTables.EVENTS, from, EVENTS_AT_ONCE)) {
      if (from < events.bounds().min()) {
        lost(batch, from, events.bounds().min());
        return true;
      }
      List<Message> waiting = events.messages();
      boolean fired =
          fire(
              batch,
              waiting.isEmpty()
                  ? batch.nowMs
                  : Math.min(batch.nowMs, waiting.getFirst().storeTimeMs()));
      long next = from;
      for (Message event : waiting) {
        if (!batch.isFull()) {
          take(batch, event);
          batch.readUntil(++next);
        }
      }
      return fired || next > from;
    }
  }

  private void lost(SagaBatch batch, long from, long to) {
    batch.readUntil(to);
    batch.add(
        world
            .audit()
            .record(
                "saga.events-lost",
                SagaDesk.TOPIC,
                Map.of(),
                Map.of("fromOffset", from, "toOffset", to)));
    batch.afterwards(() -> {
      figures.setAside.add(to - from);
      LOG.error(
          "retention has deleted {} saga starts or step replies before they were read." + " Commands are sent again; starts are lost",
          to - from);
    });
  }

  private void take(SagaBatch batch, Message message) {
    Event event;
    try {
      event = EventReader.read(message.body(), message.systemFlag());
    } catch (IllegalArgumentException e) {
      setAside(batch, message, String.valueOf(e.getMessage()));
      return;
    }
    switch (event) {
      case Event.Start start -> begin(batch, message, start);
      case Event.Answer answer ->
          batch
              .saga(answer.token().sagaId())
              .filter(answer.token()::isOf)
              .ifPresentOrElse(
                  it -> batch.add(batch.turn(it).answer(answer)),
                  () -> setAside(batch, message, "no saga of this broker has its token"));
    }
  }

  private void begin(SagaBatch batch, Message message, Event.Start start) {
    String ofStore = Objects.requireNonNull(secret);
    String id = Digests.sagaId(ofStore, start.saga(), start.key());
    // Deterministic, so that services recognize their steps if a restored store processes the start
    // again.
    String own =
        Digests.of(
            ofStore, id, message.uniqueKey().orElse(""), Long.toString(message.bornTimeMs()));
    batch.add(
        batch
            .saga(id)
            .map(it -> batch.turn(it).startAgain(start))
            .orElseGet(() -> Turn.start(start, id, own, batch.nowMs)));
  }

  private void setAside(SagaBatch batch, Message message, String why) {
    long offset = message.queueOffset();
    batch.afterwards(() -> {
      figures.setAside.increment();
      long count = figures.setAside.sum();
      if (count <= ROWS_AT_ONCE || Long.bitCount(count) == 1) { // a flood of such messages must not fill the log
        LOG.warn(
            "the message at offset {} of topic {} has no effect: {}",
            offset,
            SagaDesk.TOPIC,
            why.replaceAll("\\p{Cntrl}", " "));
      }
    });
  }

  private boolean fire(SagaBatch batch, long untilMs) {
    if (figures.nextTimerMs > untilMs) {
      return false;
    }
    List<SagaTables.Dated> timers = tables.timers(figures.nextTimerMs, ROWS_AT_ONCE);
    boolean fired = false;
    for (SagaTables.Dated timer : timers) {
      figures.nextTimerMs = timer.atMs();
      if (timer.atMs() > untilMs || batch.isFull()) {
        return fired;
      }
      batch.add(new Mutation.Delete(SagaTables.TIMERS, timer.key()));
      batch
          .saga(timer.id())
          .ifPresent(saga -> batch.add(batch.turn(saga).tick(world.clock().servingSinceMs())));
      fired = true;
    }
    if (timers.size() < ROWS_AT_ONCE) {
      figures.nextTimerMs = Saga.NEVER;
    }
    return fired;
  }

  /**
   * Deletes the sagas that ended before the given time. Blocks.
   */
  public void forget(long beforeMs) {
    for (SagaStatus status : List.of(SagaStatus.COMPLETE, SagaStatus.UNDONE)) {
      Optional<Bytes> after =
          Optional.of(SagaTables.listKey(status, Math.max(0, beforeMs - 1), ""));
      boolean more = figures.progress.count(status) > 0;
      while (more && !closed) {
        more =
            write(batch -> {
              List<SagaTables.Dated> old = tables.listed(status, after, ROWS_AT_ONCE);
              old.stream()
                  .takeWhile(_ -> !batch.isFull())
                  .forEach(line -> batch.forget(status, line));
              return !old.isEmpty();
            });
      }
    }
  }

  /**
   * Adds the saga statistics, omitting those that the store fails to provide.
   */
  public void addTo(Map<String, Long> statistics) {
    figures.addTo(statistics);
    try {
      figures.addWaiting(statistics, world.storage(), isUsed(), nowMs());
    } catch (StorageException e) {
      // The store's health check reports the cause.
      world.counters().backgroundErrors.increment();
    }
  }

  private long nowMs() {
    return world.background().time().nowMs();
  }

  @Override
  public void close() {
    closed = true;
  }
}
