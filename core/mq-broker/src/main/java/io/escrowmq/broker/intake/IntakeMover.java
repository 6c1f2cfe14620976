package io.escrowmq.broker.intake;

import io.escrowmq.broker.intake.IntakeRowConverter.PlannedRow;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.writes.BrokerWrites;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the rows of one intake table into queues. Reads committed rows, oldest first, and writes
 * them as one batch whose commit also removes the rows. Only one batch is in flight at a time, so
 * that messages with the same ordering key stay in order. A row that can never be sent is set aside
 * as rejected; a row that fails temporarily is postponed.
 */
public final class IntakeMover implements Runnable {

  private static final Logger LOG = LoggerFactory.getLogger(IntakeMover.class);
  private static final int MAX_BATCH_ROWS = 1000;
  private static final int BACKLOG_ROWS = 500;
  private static final long MAX_BATCH_BYTES = 4L << 20;
  private static final int MAX_SKIPPED_ROWS = 1000;
  private static final int MAX_SKIPPED_TOPICS = 32;
  private static final Duration POSTPONE_DELAY = Duration.ofSeconds(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  /**
   * A poll that finds at least this many rows switches to {@code HIGH_RATE_POLL_INTERVAL}. At the
   * normal interval, this count means over 1,000 rows per second.
   */
  private static final int HIGH_RATE_ROWS = 6;

  /**
   * The poll interval at high row rates. A poll costs as much as moving thirty rows, so a longer
   * interval spreads that cost over more rows.
   */
  private static final Duration HIGH_RATE_POLL_INTERVAL = Duration.ofMillis(20);

  private static final Duration IDLE_POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration IDLE_AFTER = Duration.ofSeconds(1);
  private static final Duration STATISTICS_INTERVAL = Duration.ofSeconds(5);
  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(100, 5_000);

  private final String name;
  private final StoreIntake table;
  private final IntakeTopicAllowlist topics;
  private final TimeSource time;
  private final BrokerAdmissionControl admissionControl;
  private final IntakeRowConverter converter;
  private final IntakeRouter router;
  private final BrokerWrites writes;
  private final BrokerCounters counters;
  private final Metrics metrics = new Metrics();
  private final Map<Long, Postponed> postponed = new HashMap<>();
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);

  /**
   * The id of the source table. Empty until the table has been checked, and again after a storage
   * failure.
   */
  private OptionalLong source = OptionalLong.empty();

  private volatile boolean started;
  private long lastActiveNs;
  private long statisticsRefreshedNs;

  public IntakeMover(
      String name,
      StoreIntake table,
      IntakeTopicAllowlist topics,
      TimeSource time,
      BrokerAdmissionControl admissionControl,
      IntakeRowConverter converter,
      IntakeRouter router,
      BrokerWrites writes,
      BrokerCounters counters) {
    this.name = name;
    this.table = table;
    this.topics = topics;
    this.time = time;
    this.admissionControl = admissionControl;
    this.converter = converter;
    this.router = router;
    this.writes = writes;
    this.counters = counters;
    this.lastActiveNs = time.nanos();
    this.metrics.measuredNs = lastActiveNs;
    this.statisticsRefreshedNs = lastActiveNs - STATISTICS_INTERVAL.toNanos();
  }

  /**
   * A row that is skipped until the given time, together with all rows that have the same ordering
   * key.
   */
  private record Postponed(long untilNs, String orderingKey) {}

  /** A mover's counters and gauges. Thread-safe. */
  public static final class Metrics {
    public final LongAdder moved = new LongAdder();
    public final LongAdder rejected = new LongAdder();
    public final LongAdder failures = new LongAdder();
    private volatile IntakeFigures figures = IntakeFigures.NONE;
    private volatile long measuredNs;
    private volatile String currentError = "";
    private volatile long failingSinceNs;
  }

  public Metrics metrics() {
    return metrics;
  }

  /** Thread-safe, and never blocks. */
  IntakeStatus status() {
    IntakeFigures last = metrics.figures;
    String error = metrics.currentError;
    if (error.isEmpty()) {
      return new IntakeStatus(name, last, Optional.empty());
    }
    // Even an empty table may have received a row right after the last measurement.
    long oldestMs = last.oldestMs() + elapsedMs(metrics.measuredNs);
    return new IntakeStatus(
        name,
        new IntakeFigures(last.waitingRows(), oldestMs, last.rejectedRows()),
        Optional.of(new TableStall(error, elapsedMs(metrics.failingSinceNs))));
  }

  private long elapsedMs(long sinceNs) {
    return TimeUnit.NANOSECONDS.toMillis(time.nanos() - sinceNs);
  }

  /**
   * Checks that the table is usable before the mover runs. An unreachable database does not prevent
   * startup.
   *
   * @throws StorageException.Unavailable if an administrator must intervene
   */
  public void check() {
    try {
      findSource();
    } catch (StorageException.Unavailable e) {
      if (e.kind() == StorageException.Kind.FATAL) {
        throw e;
      }
      onFailure(e);
    }
  }

  public void start() {
    started = true;
    Thread _ = Thread.ofVirtual().name("intake-" + name).start(this);
  }

  /** Asks the mover to stop after its current iteration. */
  void stop() {
    stopping.countDown();
    if (!started) {
      close();
      ended.countDown();
    }
  }

  /** Waits for the mover to finish after {@link #stop}. */
  void awaitTermination(Duration timeout) {
    try {
      if (!ended.await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn(
            "intake {} did not stop in time: it is waiting for a response from a store, and"
                + " will stop when the response arrives",
            name);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void run() {
    int failures = 0;
    try {
      while (stopping.getCount() > 0) {
        if (runOnce()) {
          failures = 0;
        } else {
          backOff(BACKOFF.delay(++failures, time.nanos()));
        }
      }
    } finally {
      close();
      ended.countDown();
    }
  }

  private void findSource() {
    source = OptionalLong.of(table.check());
  }

  private void close() {
    try {
      table.close();
    } catch (RuntimeException e) {
      LOG.warn("failed to close intake {}: {}", name, e.toString());
    }
  }

  /**
   * Runs one iteration. Returns false after a failure, so that the caller backs off and retries.
   */
  boolean runOnce() {
    try {
      if (source.isEmpty()) {
        findSource();
      }
      admissionControl.checkOpen();
      move();
      refreshStatistics();
      onSuccess();
      return true;
    } catch (BrokerException | StorageException e) {
      onFailure(e);
      return false;
    } catch (RuntimeException e) {
      LOG.error("unexpected error in intake {}; the intake continues", name, e);
      onFailure(e);
      return false;
    }
  }

  private void move() {
    long nowNs = time.nanos();
    postponed.values().removeIf(row -> nowNs - row.untilNs() >= 0);
    int maxRows = MAX_BATCH_ROWS + Math.min(postponed.size(), MAX_SKIPPED_ROWS);
    List<IntakeRow> rows =
        table.read(maxRows, MAX_BATCH_BYTES).stream().filter(this::isEligible).toList();
    IntakeRouter.Round round = router.newRound(!(table instanceof RelayedIntake));
    long rejected = metrics.rejected.sum();
    List<PlannedRow> planned = planAnyTopic(rows, round, maxRows);
    round.reportWaiting(name);
    if (planned.isEmpty() && rejected == metrics.rejected.sum()) {
      boolean idle = nowNs - lastActiveNs >= IDLE_AFTER.toNanos();
      table.await(idle ? IDLE_POLL_INTERVAL : POLL_INTERVAL, idle && rows.isEmpty());
      return;
    }
    lastActiveNs = nowNs;
    boolean _ = write(planned, round);
    // A commit for every one or two rows would cost more than the rows themselves, so let rows
    // accumulate unless there is a backlog.
    Duration linger = rows.size() < HIGH_RATE_ROWS ? POLL_INTERVAL : HIGH_RATE_POLL_INTERVAL;
    long leftNs = rows.size() < BACKLOG_ROWS ? linger.toNanos() - (time.nanos() - nowNs) : 0;
    // Called even with a zero timeout, because the call also ends idle mode, in which applications
    // notify the mover of new rows.
    table.await(Duration.ofNanos(Math.max(0, leftNs)), false);
  }

  /**
   * Reads past the topics that wait for a shard. Continuing after the last id instead could miss a
   * key's row that was committed in between.
   */
  private List<PlannedRow> planAnyTopic(
      List<IntakeRow> rows, IntakeRouter.Round round, int maxRows) {
    List<PlannedRow> planned = plan(rows, round);
    Set<String> skipped = new HashSet<>();
    while (planned.isEmpty()
        && skipped.addAll(round.waitingTopics())
        && skipped.size() <= MAX_SKIPPED_TOPICS) {
      planned = plan(table.readExcept(skipped, maxRows, MAX_BATCH_BYTES), round);
    }
    return planned;
  }

  private boolean isEligible(IntakeRow row) {
    return postponed.isEmpty()
        || !postponed.containsKey(row.id())
            && (row.orderingKey().isEmpty()
                || postponed.values().stream()
                    .noneMatch(other -> other.orderingKey().equals(row.orderingKey())));
  }

  private List<PlannedRow> plan(List<IntakeRow> rows, IntakeRouter.Round round) {
    List<PlannedRow> plannedRows = new ArrayList<>(rows.size());
    for (IntakeRow row : rows) {
      try {
        if (isEligible(row)) {
          converter.topicsOf(row).forEach(topics::check);
          converter.plan(row, source.orElseThrow(), round).ifPresent(plannedRows::add);
        }
      } catch (BrokerException e) {
        if (e.code() == ErrorCode.INTERNAL) {
          postpone(row, e);
        } else if (e.code().kind() == ErrorCode.Kind.USER) {
          reject(row, e.describe());
        } else if (plannedRows.isEmpty()) {
          throw e;
        } else {
          // Write the rows planned so far; the remaining rows are read again by the next poll.
          return plannedRows;
        }
      }
    }
    return plannedRows;
  }

  /**
   * Writes the rows. If the store fails this batch in particular, bisects the batch, so that a bad
   * row does not block the others. Stops after the first stored part and returns true, because a
   * {@link RelayedIntake} accepts only one batch for each poll.
   */
  private boolean write(List<PlannedRow> plannedRows, IntakeRouter.Round round) {
    if (plannedRows.isEmpty()) {
      return false;
    }
    try {
      send(plannedRows, round);
      return true;
    } catch (BrokerException e) {
      if (!isBatchSpecific(e)) {
        throw e;
      }
      int size = plannedRows.size();
      if (size > 1) {
        return write(plannedRows.subList(0, size / 2), round)
            || write(
                plannedRows.stream().skip(size / 2).filter(one -> isEligible(one.row())).toList(),
                round);
      }
      if (e.getCause() instanceof StorageException.TooLarge) {
        reject(plannedRows.getFirst().row(), e.describe());
      } else {
        postpone(plannedRows.getFirst().row(), e);
      }
      return false;
    }
  }

  private static boolean isBatchSpecific(BrokerException failure) {
    return failure.code() == ErrorCode.INTERNAL
        || failure.code().kind() == ErrorCode.Kind.USER
        || (failure.getCause() instanceof StorageException.Overloaded cause
            && cause.isBatchSpecific());
  }

  /** A batch is not applied after a change of the catalog. The next poll then routes it again. */
  private void send(List<PlannedRow> plannedRows, IntakeRouter.Round round) {
    long weight = plannedRows.stream().mapToLong(it -> it.write().message().size()).sum();
    MovedRows rows = MovedRows.of(plannedRows.stream().map(PlannedRow::row).toList());
    admissionControl.acquire(weight);
    try {
      if (round.write(
          plannedRows,
          batch -> admissionControl.track(() -> writes.write(batch, it -> table.move(it, rows))))) {
        plannedRows.forEach(this::sent);
      }
    } finally {
      admissionControl.release(weight);
    }
  }

  private void sent(PlannedRow one) {
    metrics.moved.increment();
    if (one.forward().isEmpty()) {
      one.write().onStored(counters);
    }
  }

  private void reject(IntakeRow row, String reason) {
    table.reject(row, reason);
    metrics.rejected.increment();
    LOG.warn(
        "intake {}: row {} for topic {} can never be sent and was set aside"
            + " (escrow_intake_rejected): {}",
        name,
        row.id(),
        row.topic(),
        reason);
  }

  private void postpone(IntakeRow row, Exception cause) {
    metrics.failures.increment();
    long untilNs = time.nanos() + POSTPONE_DELAY.toNanos();
    postponed.put(row.id(), new Postponed(untilNs, row.orderingKey()));
    LOG.warn(
        "intake {}: row {} for topic {} cannot be moved now; retrying in {} s: {}",
        name,
        row.id(),
        row.topic(),
        POSTPONE_DELAY.toSeconds(),
        cause.getMessage());
  }

  private void refreshStatistics() {
    long nowNs = time.nanos();
    if (nowNs - statisticsRefreshedNs >= STATISTICS_INTERVAL.toNanos()) {
      statisticsRefreshedNs = nowNs;
      metrics.figures = table.figures();
      metrics.measuredNs = nowNs;
    }
  }

  private void onFailure(RuntimeException e) {
    metrics.failures.increment();
    String error = String.valueOf(e.getMessage());
    String remedy = e instanceof StorageException known ? known.remedy() : "";
    if (metrics.currentError.isEmpty()) {
      metrics.failingSinceNs = time.nanos();
      LOG.warn(
          "intake {}: moving is paused and rows remain in the table: {}. {}", name, error, remedy);
    }
    metrics.currentError = remedy.isEmpty() ? error : error + ". " + remedy;
    if (e instanceof StorageException) {
      source = OptionalLong.empty();
    }
  }

  private void onSuccess() {
    if (!metrics.currentError.isEmpty()) {
      LOG.info("intake {}: moving has resumed", name);
      metrics.currentError = "";
    }
  }

  private void backOff(Duration pause) {
    try {
      boolean _ = stopping.await(pause.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
