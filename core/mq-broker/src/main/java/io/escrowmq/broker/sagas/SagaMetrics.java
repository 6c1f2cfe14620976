package io.escrowmq.broker.sagas;

import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.saga.coordinator.SagaInstance;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.Storage;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The saga engine's progress, counters and observers. Thread-safe. */
final class SagaMetrics {
  private static final Logger LOG = LoggerFactory.getLogger(SagaMetrics.class);

  final LongAdder stepFailures = new LongAdder();
  final LongAdder conflicts = new LongAdder();
  final LongAdder skippedEvents = new LongAdder();
  final SharedStepDetector sharedSteps = new SharedStepDetector();
  final SagaEndWaiters endWaiters = new SagaEndWaiters();
  volatile SagaTables.Progress progress = SagaTables.Progress.NONE;

  /** A lower bound on the time of the next timer. Written by the thread that builds a batch. */
  volatile long nextTimerMs;

  private final LongAdder started = new LongAdder();
  private final LongAdder completed = new LongAdder();
  private final LongAdder undone = new LongAdder();

  /**
   * A lower bound on the start time of running sagas, from which the search for the oldest one
   * begins. A scan from the beginning of the list would have to skip all deleted rows.
   */
  private final AtomicLong runningFromMs = new AtomicLong();

  /** Called when a saga has been stored with a new status. */
  void onStatusChanged(SagaInstance saga, boolean isNew) {
    if (isNew) {
      started.increment();
    }
    if (!saga.status().isOpen()) {
      endWaiters.ended(saga.id());
    }
    switch (saga.status()) {
      case COMPLETE -> completed.increment();
      case UNDONE -> undone.increment();
      case PARKED ->
          LOG.warn(
              "saga {} is parked: a step has had no successful reply for 72 hours. '{}'"
                  + " shows which step",
              saga.id(),
              OwnCommand.in("./mq saga show " + saga.id()));
      case RUNNING -> runningFromMs.accumulateAndGet(saga.listedAtMs(), Math::min);
      case FAILING, TURNING_BACK -> {}
    }
  }

  /** Adds the statistics that are kept in memory. */
  void addTo(Map<String, Long> statistics) {
    SagaTables.Progress now = progress;
    statistics.put(BrokerStatistics.SAGAS_RUNNING, now.count(SagaStatus.RUNNING));
    statistics.put(BrokerStatistics.SAGAS_TURNING_BACK, now.count(SagaStatus.TURNING_BACK));
    statistics.put(BrokerStatistics.SAGAS_FAILING, now.count(SagaStatus.FAILING));
    statistics.put(BrokerStatistics.SAGAS_PARKED, now.count(SagaStatus.PARKED));
    statistics.put("sagas-started-total", started.sum());
    statistics.put("sagas-completed-total", completed.sum());
    statistics.put("sagas-undone-total", undone.sum());
    statistics.put("sagas-step-failures-total", stepFailures.sum());
    statistics.put("sagas-conflicts-total", conflicts.sum());
    statistics.put("sagas-events-set-aside-total", skippedEvents.sum());
  }

  /** Adds the age and backlog statistics. Reads the store if it has sagas. */
  void addWaiting(Map<String, Long> statistics, Storage storage, boolean used, long nowMs) {
    SagaTables.Progress now = progress;
    long oldestMs = nowMs;
    for (SagaStatus status : SagaStatus.values()) {
      if (status.isOpen() && now.count(status) > 0) {
        oldestMs =
            Math.min(oldestMs, firstMs(new SagaTables(storage.tables()), status).orElse(nowMs));
      }
    }
    statistics.put("sagas-oldest-ms", nowMs - oldestMs);
    long waiting =
        used ? Math.max(0, storage.log().bounds(SagaTables.EVENTS).max() - now.offset()) : 0;
    statistics.put(BrokerStatistics.SAGAS_EVENTS_WAITING, waiting);
    statistics.put(
        BrokerStatistics.SAGAS_OLDEST_EVENT_MS,
        waiting == 0 ? 0 : waitedMs(storage.log(), now.offset(), nowMs));
  }

  private Optional<Long> firstMs(SagaTables tables, SagaStatus status) {
    boolean running = status == SagaStatus.RUNNING;
    long fromMs = running ? runningFromMs.get() : 0;
    Optional<Long> first =
        tables.listed(status, Optional.of(SagaTables.listKey(status, fromMs, "")), 1).stream()
            .findFirst()
            .map(SagaTables.TimedEntry::atMs);
    if (running) {
      first.ifPresent(atMs -> runningFromMs.compareAndSet(fromMs, atMs));
    }
    return first;
  }

  private static long waitedMs(MessageLog log, long offset, long nowMs) {
    return MessageLookups.firstFrom(log, SagaTables.EVENTS, offset, Message::storeTimeMs)
        .map(storeMs -> Math.max(0, nowMs - storeMs))
        .orElse(0L);
  }
}
