package io.escrowmq.broker.sagas;

import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.saga.coordinator.Letters;
import io.escrowmq.saga.coordinator.Payloads;
import io.escrowmq.saga.coordinator.Saga;
import io.escrowmq.saga.coordinator.Turn;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.WriteBatch;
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
 * Saga state transitions that are written in one batch together with the engine's read offset, so that each takes effect exactly once, even after a crash. Used by one thread.
 */
final class SagaBatch implements Payloads {
  private static final Logger LOG = LoggerFactory.getLogger(SagaBatch.class);

  /**
   * The size at which a batch counts as full. One more transition adds at most 100 mutations and 14 MiB.
   */
  private static final int ENOUGH_MUTATIONS = 2_000;

  private static final int ENOUGH_BYTES = 1 << 20;

  /**
   * The saga's row, and the deletion and insertion of its list entry.
   */
  private static final int MUTATIONS_OF_A_SAGA = 3;

  private static final int MOST_SAGAS = 256;

  /**
   * The time used for all transitions of the batch, so that a backward clock step cannot undo the time at which a timer was found to be due.
   */
  final long nowMs;

  private final SagaEngine.World world;
  private final SagaCache cache;
  private final SagaFigures figures;
  private final List<Mutation> mutations = new ArrayList<>();
  private final Map<String, Touched> sagas = new LinkedHashMap<>();
  private final Map<String, String> payloads = new HashMap<>();
  private final Map<SagaStatus, Long> counts = new EnumMap<>(SagaStatus.class);
  private final List<Runnable> afterwards = new ArrayList<>();
  private long offset;
  private long bytes;

  /**
   * A saga, and its current list entry in the store. A new saga has no entry.
   */
  private static final class Touched {
    private final Saga saga;
    private final @Nullable SagaStatus status;
    private final Bytes listKey;
    private boolean changed;

    Touched(Saga saga, boolean isNew) {
      this.saga = saga;
      this.status = isNew ? null : saga.status();
      this.listKey = isNew ? Bytes.EMPTY : SagaTables.listKey(saga);
    }
  }

  SagaBatch(SagaEngine.World world, SagaCache cache, SagaFigures figures) {
    this.world = world;
    this.nowMs = world.background().time().nowMs();
    this.cache = cache;
    this.figures = figures;
    this.offset = figures.progress.offset();
    counts.putAll(figures.progress.counts());
  }

  /**
   * Returns the saga as modified by the batch's transitions so far.
   */
  Optional<Saga> saga(String id) {
    if (!sagas.containsKey(id)) {
      cache.take(id).ifPresent(saga -> sagas.put(id, new Touched(saga, false)));
    }
    return Optional.ofNullable(sagas.get(id)).map(it -> it.saga);
  }

  @Override
  public Optional<String> find(String key) {
    return Optional.ofNullable(payloads.get(key)).or(() -> cache.find(key));
  }

  Turn turn(Saga saga) {
    return new Turn(saga, this, nowMs);
  }

  void add(Turn.Effects effects) {
    Saga saga = effects.saga();
    sagas.computeIfAbsent(saga.id(), _ -> new Touched(saga, true)).changed |= effects.changed();
    effects
        .payloads()
        .forEach((key, json) -> {
          Bytes value = Bytes.utf8(json);
          payloads.put(key, json);
          bytes += value.size();
          add(new Mutation.Put(SagaTables.PAYLOADS, Bytes.utf8(key), value));
        });
    for (Letters.Letter letter : effects.letters()) {
      Mutation.Append append = world.mail().append(letter);
      int size = append.message().size();
      bytes += size;
      add(append);
      afterwards.add(() -> world.counters().sent(letter.topic(), 1, size));
    }
    if (effects.timerAtMs() != Saga.NEVER) {
      afterwards.add(
          () -> figures.nextTimerMs = Math.min(figures.nextTimerMs, effects.timerAtMs()));
      add(
          new Mutation.Put(
              SagaTables.TIMERS, SagaTables.timerKey(effects.timerAtMs(), saga.id()), Bytes.EMPTY));
    }
    bytes += saga.mostRowBytes();
    effects.conflicts().forEach(what -> conflict(saga.entry(), what));
    afterwards.add(() -> figures.stepFailures.add(effects.failures()));
  }

  void add(Mutation mutation) {
    mutations.add(mutation);
  }

  private void conflict(SagaEntry saga, String what) {
    add(
        world
            .audit()
            .record(
                "saga.conflict",
                saga.id(),
                Map.of(),
                Map.of("saga", saga.saga(), "key", saga.key(), "conflict", what)));
    afterwards.add(() -> {
      figures.conflicts.increment();
      LOG.warn("saga {} ({}) has a conflict: {}", saga.id(), saga.saga(), what);
    });
  }

  /**
   * Deletes all rows of a saga that has ended.
   */
  void forget(SagaStatus status, SagaTables.Dated line) {
    cache
        .take(line.id())
        .map(Payloads::keysOf)
        .orElse(List.of())
        .forEach(key -> add(new Mutation.Delete(SagaTables.PAYLOADS, Bytes.utf8(key))));
    add(new Mutation.Delete(SagaTables.SAGAS, Bytes.utf8(line.id())));
    add(new Mutation.Delete(SagaTables.LIST, line.key()));
    counts.merge(status, -1L, Long::sum);
  }

  /**
   * Marks the events before this offset as processed.
   */
  void readUntil(long nextOffset) {
    offset = nextOffset;
  }

  /**
   * Registers a task to run once the batch is durable.
   */
  void afterwards(Runnable task) {
    afterwards.add(task);
  }

  boolean isFull() {
    return mutations.size() + MUTATIONS_OF_A_SAGA * sagas.size() >= ENOUGH_MUTATIONS
        || bytes >= ENOUGH_BYTES
        || sagas.size() >= MOST_SAGAS;
  }

  /**
   * Writes the batch and waits. The write is durable regardless of the store's setting, because a service must not act on a command that a power failure could undo.
   */
  void write() {
    sagas.values().stream().filter(it -> it.changed).forEach(this::put);
    payloads.forEach((key, json) -> afterwards.add(() -> cache.written(key, json)));
    SagaTables.Progress progress = new SagaTables.Progress(offset, counts);
    add(SagaTables.put(progress));
    WriteBatch batch = new WriteBatch(mutations, Optional.of(Durability.DURABLE));
    var _ = Failures.await(world.gate().during(() -> world.storage().write(batch)));
    figures.progress = progress;
    afterwards.forEach(Runnable::run);
  }

  private void put(Touched touched) {
    Saga saga = touched.saga;
    Mutation.Put row = SagaTables.put(saga);
    add(row);
    afterwards.add(() -> cache.written(saga, row.value().size()));
    SagaStatus before = touched.status;
    SagaStatus status = saga.status();
    if (before == status) {
      return;
    }
    if (before != null) {
      add(new Mutation.Delete(SagaTables.LIST, touched.listKey));
      counts.merge(before, -1L, Long::sum);
    }
    add(new Mutation.Put(SagaTables.LIST, SagaTables.listKey(saga), Bytes.EMPTY));
    counts.merge(status, 1L, Long::sum);
    afterwards.add(() -> figures.became(saga, before == null));
  }
}
