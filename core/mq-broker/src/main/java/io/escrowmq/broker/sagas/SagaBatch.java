package io.escrowmq.broker.sagas;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.forwarding.ForwardedMessage;
import io.escrowmq.broker.forwarding.ShardForwarder;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.saga.coordinator.PayloadStore;
import io.escrowmq.saga.coordinator.SagaInstance;
import io.escrowmq.saga.coordinator.SagaMessages;
import io.escrowmq.saga.coordinator.SagaStateMachine;
import io.escrowmq.saga.coordinator.SagaTime;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saga state transitions that are written in one batch together with the saga engine's offset in
 * the saga topic, so that each takes effect exactly once, even after a crash. Used by one thread.
 */
final class SagaBatch implements PayloadStore {
  private static final Logger LOG = LoggerFactory.getLogger(SagaBatch.class);

  /**
   * The size at which a batch counts as full. The limits leave room for one more transition, which
   * adds at most 100 mutations and 14 MiB.
   */
  private static final int FULL_BATCH_MUTATIONS = 2_000;

  private static final int FULL_BATCH_BYTES = 1 << 20;

  /**
   * The mutations for one changed saga: its row, and the deletion and insertion of its entry in the
   * index of sagas by status.
   */
  private static final int MUTATIONS_PER_SAGA = 3;

  private static final int MAX_SAGAS = 256;

  /** The time of all transitions of the batch. */
  final SagaTime time;

  private final SagaClock clock;
  private final Storage storage;
  private final BrokerAdmissionControl admissionControl;
  private final SagaMessageEncoder messageEncoder;
  private final StoredAuditLog audit;
  private final BrokerCounters counters;
  private final SagaCache cache;
  private final SagaMetrics metrics;
  private final List<Mutation> mutations = new ArrayList<>();
  private final List<ForwardedMessage> forwards = new ArrayList<>();
  private final Map<String, LoadedSaga> sagas = new LinkedHashMap<>();
  private final Map<String, String> payloads = new HashMap<>();
  private final Map<SagaStatus, Long> counts = new EnumMap<>(SagaStatus.class);
  private final List<Runnable> afterCommit = new ArrayList<>();
  private long offset;
  private long bytes;

  /**
   * A saga, with its stored status and its key in the index of sagas by status. A new saga has
   * neither.
   */
  private static final class LoadedSaga {
    private final @Nullable SagaStatus status;
    private final Bytes listKey;
    private final boolean wasStarted;

    /** A start replaces the instance that has kept its early cancellations. */
    private SagaInstance saga;

    private boolean changed;

    LoadedSaga(SagaInstance saga, boolean isNew) {
      this.saga = saga;
      this.status = isNew ? null : saga.status();
      this.listKey = isNew ? Bytes.EMPTY : SagaTables.listKey(saga);
      this.wasStarted = !isNew && saga.isStarted();
    }
  }

  SagaBatch(
      Storage storage,
      BrokerAdmissionControl admissionControl,
      SagaMessageEncoder messageEncoder,
      StoredAuditLog audit,
      BrokerCounters counters,
      SagaCache cache,
      SagaMetrics metrics,
      SagaClock clock) {
    this.storage = storage;
    this.admissionControl = admissionControl;
    this.messageEncoder = messageEncoder;
    this.audit = audit;
    this.counters = counters;
    this.clock = clock;
    this.time = clock.now();
    this.cache = cache;
    this.metrics = metrics;
    this.offset = metrics.progress.offset();
    counts.putAll(metrics.progress.counts());
  }

  /** Returns the saga as modified by the batch's transitions so far. */
  Optional<SagaInstance> saga(String id) {
    if (!sagas.containsKey(id)) {
      cache.take(id).ifPresent(saga -> sagas.put(id, new LoadedSaga(saga, false)));
    }
    return Optional.ofNullable(sagas.get(id)).map(it -> it.saga);
  }

  @Override
  public Optional<String> find(String key) {
    return Optional.ofNullable(payloads.get(key)).or(() -> cache.find(key));
  }

  SagaStateMachine stateMachine(SagaInstance saga) {
    return new SagaStateMachine(saga, this, time).after(clock.rewoundAtMs);
  }

  /** Returns the time of the last rewind if it may have lost a start of this age, or else 0. */
  long rewindSince(long bornMs) {
    long rewoundAtMs = clock.rewoundAtMs;
    return bornMs <= rewoundAtMs ? rewoundAtMs : 0;
  }

  void add(SagaStateMachine.Effects effects) {
    SagaInstance saga = effects.saga();
    LoadedSaga loaded = sagas.computeIfAbsent(saga.id(), _ -> new LoadedSaga(saga, true));
    loaded.saga = saga;
    loaded.changed |= effects.changed();
    effects
        .payloads()
        .forEach((key, json) -> {
          Bytes value = Bytes.utf8(json);
          payloads.put(key, json);
          bytes += value.size();
          add(new Mutation.Put(SagaTables.PAYLOADS, Bytes.utf8(key), value));
        });
    for (SagaMessages.OutgoingMessage message : effects.messages()) {
      Mutation.Append append = messageEncoder.append(message);
      int size = append.message().size();
      bytes += size;
      add(append);
      afterCommit.add(() -> counters.sent(message.topic(), 1, size));
    }
    if (effects.timerAtMs() != SagaInstance.NEVER) {
      afterCommit.add(
          () -> metrics.nextTimerMs = Math.min(metrics.nextTimerMs, effects.timerAtMs()));
      add(
          new Mutation.Put(
              SagaTables.TIMERS, SagaTables.timerKey(effects.timerAtMs(), saga.id()), Bytes.EMPTY));
    }
    bytes += saga.maxRowBytes();
    effects.conflicts().forEach(conflict -> conflict(saga.entry(), conflict));
    afterCommit.add(() -> metrics.stepFailures.add(effects.failures()));
  }

  void add(Mutation mutation) {
    mutations.add(mutation);
  }

  /** Passes a start or reply to another shard, if and only if the batch is written. */
  void forward(ForwardedMessage event) {
    forwards.add(event);
    bytes += event.message().size();
  }

  private void conflict(SagaEntry saga, String conflict) {
    add(
        audit.record(
            "saga.conflict",
            saga.id(),
            Map.of(),
            Map.of("saga", saga.saga(), "key", saga.key(), "conflict", conflict)));
    afterCommit.add(() -> {
      metrics.conflicts.increment();
      LOG.warn("saga {} ({}) has a conflict: {}", saga.id(), saga.saga(), conflict);
    });
  }

  /** Deletes all rows of a saga that has ended. */
  void delete(SagaStatus status, SagaTables.TimedEntry entry) {
    cache.take(entry.id()).ifPresent(this::deletePayloads);
    add(new Mutation.Delete(SagaTables.SAGAS, Bytes.utf8(entry.id())));
    add(new Mutation.Delete(SagaTables.LIST, entry.key()));
    counts.merge(status, -1L, Long::sum);
  }

  private void deletePayloads(SagaInstance saga) {
    List<Bytes> keys = PayloadStore.keysOf(saga).stream().map(Bytes::utf8).toList();
    keys.forEach(key -> add(new Mutation.Delete(SagaTables.PAYLOADS, key)));
    // A database may log each deleted row.
    bytes +=
        saga.maxRowBytes()
            + storage.tables().getAll(SagaTables.PAYLOADS, keys).values().stream()
                .mapToLong(row -> row.value().size())
                .sum();
  }

  /** Marks the events before this offset as processed. */
  void readUntil(long nextOffset) {
    offset = nextOffset;
  }

  /** Registers a task to run once the batch is durable. */
  void afterCommit(Runnable task) {
    afterCommit.add(task);
  }

  boolean isFull() {
    return mutations.size() + MUTATIONS_PER_SAGA * sagas.size() >= FULL_BATCH_MUTATIONS
        || bytes >= FULL_BATCH_BYTES
        || sagas.size() >= MAX_SAGAS;
  }

  /**
   * Writes the batch and waits. The write is durable regardless of the store's setting, because a
   * service must not act on a command that a power failure could undo.
   */
  void write(ShardForwarder forwarder) {
    sagas.values().stream().filter(it -> it.changed).forEach(this::put);
    payloads.forEach((key, json) -> afterCommit.add(() -> cache.written(key, json)));
    SagaTables.Progress progress = new SagaTables.Progress(offset, counts, time.timerMs());
    add(SagaTables.put(progress));
    WriteReceipt receipt =
        forwarder.write(
            mutations,
            forwards,
            batch -> BrokerExceptions.await(admissionControl.track(() -> storage.write(batch))));
    if (!receipt.applied()) {
      throw new BrokerException(
          ErrorCode.STORE_UNAVAILABLE,
          "an earlier write of forwarded messages took effect late",
          "The write will be retried.");
    }
    clock.written(time.timerMs(), receipt.storeTimeMs());
    metrics.progress = progress;
    afterCommit.forEach(Runnable::run);
  }

  private void put(LoadedSaga loadedSaga) {
    SagaInstance saga = loadedSaga.saga;
    Mutation.Put row = SagaTables.put(saga);
    add(row);
    afterCommit.add(() -> cache.written(saga, row.value().size()));
    SagaStatus before = loadedSaga.status;
    Bytes listKey = SagaTables.listKey(saga);
    if (saga.isStarted() && (!loadedSaga.wasStarted || before != saga.status())) {
      afterCommit.add(() -> metrics.onStatusChanged(saga, !loadedSaga.wasStarted));
    }
    if (listKey.equals(loadedSaga.listKey)) {
      return;
    }
    if (before != null) {
      add(new Mutation.Delete(SagaTables.LIST, loadedSaga.listKey));
      counts.merge(before, -1L, Long::sum);
    }
    add(new Mutation.Put(SagaTables.LIST, listKey, Bytes.EMPTY));
    counts.merge(saga.status(), 1L, Long::sum);
  }
}
