package io.escrowmq.broker;

import io.escrowmq.broker.checkpoints.RestoredGroupPauser;
import io.escrowmq.broker.incarnations.ShardHistory;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.RecoveryReport;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.sagas.SagaEngine;
import io.escrowmq.broker.streams.RestoredTaskParker;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import io.escrowmq.tx.RestoredTransactions;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps the work that the broker drives itself from changing the books after a rewind: sagas,
 * undecided transactions, stream applications, and groups whose inboxes may lack rows. The guard
 * acts once for each rewind, and lists the parked transactions and applications in the recovery
 * event. One thread at a time; blocks.
 */
final class RestoredWorkGuard {
  private static final long UPDATE_INTERVAL_MS = 1_000;
  private static final Bytes KEY = Bytes.utf8("rewound-at");
  private static final String PARKED_TRANSACTION =
      "The transaction is parked, and an operator may have decided it in this period. Repeat that"
          + " decision, or run './mq tx rearm' if there was none.";

  private final Storage storage;
  private final TimeSource time;
  private final RecoveryLog recovery;
  private final RewindWatcher watcher;
  private final RestoredTransactions transactions;
  private final SagaEngine sagas;
  private final RestoredTaskParker streams;
  private final RestoredGroupPauser groups;
  private final List<StoreRewind> recorded;

  /** The time at which the last rewind became known. All earlier work counts as restored. */
  private long rewoundAtMs;

  /** The value of {@link #rewoundAtMs} in the store, which is written once the tasks are parked. */
  private long storedMs;

  private long listedRevision = -1;
  private boolean mustRepeatCommands;
  private boolean started;

  /** Applies the recorded rewinds, and must therefore precede all sagas and check-backs. */
  RestoredWorkGuard(
      Storage storage,
      BrokerRuntime runtime,
      RecoveryLog recovery,
      List<StoreRewind> recorded,
      RestoredTransactions transactions,
      SagaEngine sagas,
      RestoredTaskParker streams,
      RestoredGroupPauser groups) {
    this.storage = storage;
    this.time = runtime.time();
    this.recovery = recovery;
    this.watcher = new RewindWatcher(recovery, runtime);
    this.transactions = transactions;
    this.sagas = sagas;
    this.streams = streams;
    this.groups = groups;
    this.recorded = recorded;
    storedMs =
        storage
            .tables()
            .get(ShardHistory.TABLE, KEY)
            .map(row -> Long.parseLong(row.value().asUtf8()))
            .orElse(0L);
    setRewoundAtMs(storedMs);
    recorded.forEach(rewind -> onRewind(rewind.atMs()));
  }

  void start(PeriodicTaskRunner runner) {
    runner.nowAndEvery(UPDATE_INTERVAL_MS, "guarding the restored work", this::update);
    groups.schedule(runner);
  }

  private void setRewoundAtMs(long atMs) {
    rewoundAtMs = atMs;
    transactions.setRewoundAtMs(atMs);
    sagas.setRewoundAtMs(atMs);
  }

  private void onRewind(long atMs) {
    if (atMs > rewoundAtMs) {
      setRewoundAtMs(Math.max(atMs, time.nowMs()));
      watcher.stop();
    }
  }

  /** The first call is part of the opening, which must not depend on other shards. */
  private void update() {
    boolean opening = !started;
    started = true;
    if (!opening) {
      watcher.poll(rewoundAtMs).ifPresent(this::onRewind);
    }
    if (storedMs != rewoundAtMs) {
      recorded.stream().filter(it -> it.atMs() > storedMs).forEach(groups::pauseIfTooOld);
      groups.pauseHandled(streams::isApplication);
      streams.parkWriters(rewoundAtMs);
      StoreWrites.atomic(
          storage,
          new Mutation.Put(ShardHistory.TABLE, KEY, Bytes.utf8(Long.toString(rewoundAtMs))));
      storedMs = rewoundAtMs;
      listedRevision = -1;
      mustRepeatCommands = true;
    }
    if (opening || rewoundAtMs == 0) {
      return;
    }
    long revision = transactions.revision();
    if (revision != listedRevision) {
      listParkedWork();
      listedRevision = revision;
    }
    if (mustRepeatCommands) {
      sagas.repeatDeferredCommands();
      mustRepeatCommands = false;
    }
  }

  /** All shards of a database use the event's first report, so that no work is listed twice. */
  private void listParkedWork() {
    Map<String, String> reasons = new LinkedHashMap<>();
    streams
        .parked()
        .forEach(
            it -> reasons.put("stream application " + it, RestoredTaskParker.causeFor(it) + "."));
    transactions.parked().forEach(it -> reasons.put("transaction " + it, PARKED_TRANSACTION));
    groups
        .pausedForHandlers()
        .forEach((it, why) -> reasons.put("dead letters of group " + it, why));
    if (!reasons.isEmpty()) {
      recovery.events().ownRewinds().stream()
          .findFirst()
          .ifPresent(event -> recovery.write(rowsOf(event, reasons)));
    }
  }

  private List<Mutation> rowsOf(RecoveryEvent event, Map<String, String> reasons) {
    RecoveryReport report = event.reports().getFirst();
    return reasons.entrySet().stream()
        .map(it -> new UnrepairedPeriod(it.getKey(), report.fromMs(), report.toMs(), it.getValue()))
        .flatMap(period -> recovery.unrepaired(report.id(), period).stream())
        .distinct()
        .toList();
  }
}
