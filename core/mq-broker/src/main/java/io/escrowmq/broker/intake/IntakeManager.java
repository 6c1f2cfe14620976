package io.escrowmq.broker.intake;

import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.writes.BrokerWrites;
import io.escrowmq.spi.storage.ForeignIntake;
import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.ToLongFunction;

/**
 * Runs one {@link IntakeMover} for each intake table, a database table into which applications
 * insert the messages to send. Thread-safe.
 */
public final class IntakeManager implements AutoCloseable {

  /** The total time to wait for all movers to stop. */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);

  private final TimeSource time;
  private final BrokerAdmissionControl admissionControl;
  private final IntakeRowConverter converter;
  private final IntakeRouter router;
  private final BrokerWrites writes;
  private final BrokerCounters counters;
  private final Map<String, OptionalLong> externalSources = new ConcurrentHashMap<>();
  private final List<IntakeMover> movers = new CopyOnWriteArrayList<>();

  public IntakeManager(
      TimeSource time,
      BrokerAdmissionControl admissionControl,
      IntakeRowConverter converter,
      IntakeRouter router,
      BrokerWrites writes,
      BrokerCounters counters) {
    this.time = time;
    this.admissionControl = admissionControl;
    this.converter = converter;
    this.router = router;
    this.writes = writes;
    this.counters = counters;
  }

  /** Registers and checks a table. {@link #start} starts moving its rows. */
  public void add(String name, StoreIntake table, IntakeTopicAllowlist topics) {
    IntakeMover mover =
        new IntakeMover(
            name, table, topics, time, admissionControl, converter, router, writes, counters);
    movers.add(mover);
    mover.check();
  }

  /** Like {@link #add}, for a table outside the store's database. */
  public void addExternal(
      String name,
      ForeignIntake table,
      IntakeTopicAllowlist topics,
      Storage storage,
      RecoveryLog recovery) {
    IntakeSourceGuard guard =
        new IntakeSourceGuard(name, externalSources, table, storage, recovery, time);
    add(name, new RelayedIntake(storage, table, guard, time), topics);
  }

  public void start() {
    movers.forEach(IntakeMover::start);
  }

  /** Polls each table once on the calling thread, instead of {@link #start}. */
  public void runOnce() {
    movers.forEach(IntakeMover::runOnce);
  }

  /** Whether a table is stalled, or has rejected rows or a waiting row of at least this age. */
  public boolean hasUnsentRows(long minAgeMs) {
    return movers.stream()
        .map(IntakeMover::status)
        .anyMatch(it ->
            it.stall().isPresent()
                || it.figures().rejectedRows() > 0
                || it.figures().oldestMs() >= minAgeMs);
  }

  public void addTo(Map<String, Long> statistics) {
    if (movers.isEmpty()) {
      return;
    }
    statistics.put("intake-moved-messages-total", sum(metrics -> metrics.moved.sum()));
    statistics.put("intake-rejected-messages-total", sum(metrics -> metrics.rejected.sum()));
    statistics.put("intake-failures-total", sum(metrics -> metrics.failures.sum()));
    for (IntakeStatus status : statuses()) {
      IntakeFigures figures = status.figures();
      statistics.merge("intake-waiting-rows", figures.waitingRows(), Long::sum);
      statistics.merge("intake-rejected-rows", figures.rejectedRows(), Long::sum);
      statistics.merge("intake-stalled", status.stall().isPresent() ? 1L : 0L, Long::sum);
      statistics.merge("intake-oldest-row-ms", figures.oldestMs(), Math::max);
    }
  }

  public List<IntakeStatus> statuses() {
    return movers.stream().map(IntakeMover::status).toList();
  }

  private long sum(ToLongFunction<IntakeMover.Metrics> figure) {
    return movers.stream().map(IntakeMover::metrics).mapToLong(figure).sum();
  }

  /** Stops every mover. An in-flight batch is completed if its store responds. */
  @Override
  public void close() {
    movers.forEach(IntakeMover::stop);
    long endNanos = time.nanos() + SHUTDOWN_TIMEOUT.toNanos();
    for (IntakeMover mover : movers) {
      mover.awaitTermination(Duration.ofNanos(Math.max(0, endNanos - time.nanos())));
    }
  }
}
