package io.escrowmq.broker.intake;

import io.escrowmq.broker.intake.IntakeMessages.Planned;
import io.escrowmq.broker.runtime.Counters;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.runtime.Gate;
import io.escrowmq.broker.sending.DelayedDelivery;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the rows of one intake table into queues. Reads committed rows, oldest first, and writes them as one batch whose commit also removes the rows. Only one batch is in flight at a time, so that messages with the same ordering key stay in order. A row that can never be sent is set aside as rejected; a row that fails temporarily is postponed.
 */
public final class IntakeMover implements Runnable {

  private static final Logger LOG = LoggerFactory.getLogger(IntakeMover.class);
  private static final int MOST_ROWS = 1000;
  private static final int MANY_ROWS = 500;
  private static final long MOST_BYTES = 4L << 20;
  private static final int MOST_POSTPONED = 1000;
  private static final Duration POSTPONED = Duration.ofSeconds(5);
  private static final Duration LOOK = Duration.ofMillis(5);

  /**
   * A poll that finds this many rows indicates a rate above 1,000 rows per second.
   */
  private static final int SEVERAL_ROWS = 6;

  /**
   * A poll costs as much as moving thirty rows, so at high rates a longer interval spreads that cost over more rows.
   */
  private static final Duration SHARED_LOOK = Duration.ofMillis(20);

  private static final Duration SLOW_LOOK = Duration.ofMillis(200);
  private static final Duration IDLE_AFTER = Duration.ofSeconds(1);
  private static final Duration COUNT_EVERY = Duration.ofSeconds(5);
  private static final Duration LEAST_TROUBLE = Duration.ofMillis(100);
  private static final Duration MOST_TROUBLE = Duration.ofSeconds(5);

  private final String name;
  private final StoreIntake table;
  private final IntakeTopics topics;
  private final World world;
  private final Tally tally = new Tally();
  private final Map<Long, Postponed> postponed = new HashMap<>();
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);

  /**
   * The id of the source table. Empty until the table has been checked, and again after a storage failure.
   */
  private OptionalLong source = OptionalLong.empty();

  private volatile boolean started;
  private long busyNs;
  private long countedNs;

  public IntakeMover(String name, StoreIntake table, IntakeTopics topics, World world) {
    this.name = name;
    this.table = table;
    this.topics = topics;
    this.world = world;
    this.busyNs = world.time().nanos();
    this.countedNs = busyNs - COUNT_EVERY.toNanos();
  }

  /**
   * The components that a mover uses.
   */
  public record World(
      Gate gate,
      IntakeMessages messages,
      DelayedDelivery delivery,
      Counters counters,
      TimeSource time) {}

  /**
   * A row that is skipped until the given time, together with all rows that have the same ordering key.
   */
  private record Postponed(long untilNs, String orderingKey) {}

  /**
   * A mover's counters and gauges. Thread-safe.
   */
  public static final class Tally {
    public final LongAdder moved = new LongAdder();
    public final LongAdder rejected = new LongAdder();
    public final LongAdder failures = new LongAdder();
    public volatile IntakeFigures figures = IntakeFigures.NONE;
    public volatile String trouble = "";
  }

  public Tally tally() {
    return tally;
  }

  /**
   * Checks that the table is usable before the mover runs. An unreachable database does not prevent startup.
   * @throws StorageException.Unavailable if an administrator must intervene
   */
  public void check() {
    try {
      findSource();
    } catch (StorageException.Unavailable e) {
      if (e.kind() == StorageException.Kind.FATAL) {
        throw e;
      }
      trouble(e);
    }
  }

  public void start() {
    started = true;
    Thread _ = Thread.ofVirtual().name("intake-" + name).start(this);
  }

  /**
   * Asks the mover to stop after its current iteration.
   */
  void stop() {
    stopping.countDown();
    if (!started) {
      close();
      ended.countDown();
    }
  }

  /**
   * Waits for the mover to finish after {@link #stop}.
   */
  void awaitEnd(Duration atMost) {
    try {
      if (!ended.await(atMost.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("intake {} is still waiting for a response from a store and will stop when it arrives", name);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void run() {
    Duration pause = LEAST_TROUBLE;
    try {
      while (stopping.getCount() > 0) {
        if (round()) {
          pause = LEAST_TROUBLE;
        } else {
          rest(pause);
          pause =
              pause.multipliedBy(2).compareTo(MOST_TROUBLE) < 0
                  ? pause.multipliedBy(2)
                  : MOST_TROUBLE;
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
  private boolean round() {
    try {
      if (source.isEmpty()) {
        findSource();
      }
      world.gate().checkOpen();
      move();
      count();
      well();
      return true;
    } catch (BrokerException | StorageException e) {
      trouble(e);
      return false;
    } catch (RuntimeException e) {
      LOG.error("unexpected error in intake {}; the intake continues", name, e);
      trouble(e);
      return false;
    }
  }

  private void move() {
    long nowNs = world.time().nanos();
    postponed.values().removeIf(row -> nowNs - row.untilNs() >= 0);
    List<IntakeRow> rows =
        table.read(MOST_ROWS + postponed.size(), MOST_BYTES).stream().filter(this::mayGo).toList();
    if (rows.isEmpty()) {
      boolean idle = nowNs - busyNs >= IDLE_AFTER.toNanos();
      table.await(idle ? SLOW_LOOK : LOOK, idle);
      return;
    }
    busyNs = nowNs;
    List<Planned> planned = plan(rows);
    if (!planned.isEmpty()) {
      write(planned);
    }
    // A commit for every one or two rows would cost more than the rows themselves, so let rows
    // accumulate unless there is a backlog.
    Duration gather = rows.size() < SEVERAL_ROWS ? LOOK : SHARED_LOOK;
    long leftNs = rows.size() < MANY_ROWS ? gather.toNanos() - (world.time().nanos() - nowNs) : 0;
    // Called even with a zero timeout, because the call also ends the idle mode in which
    // applications send notifications.
    table.await(Duration.ofNanos(Math.max(0, leftNs)), false);
  }

  private boolean mayGo(IntakeRow row) {
    return postponed.isEmpty()
        || !postponed.containsKey(row.id())
            && (row.orderingKey().isEmpty()
                || postponed.values().stream()
                    .noneMatch(other -> other.orderingKey().equals(row.orderingKey())));
  }

  private List<Planned> plan(List<IntakeRow> rows) {
    List<Planned> planned = new ArrayList<>(rows.size());
    for (IntakeRow row : rows) {
      try {
        if (mayGo(row)) {
          world.messages().topicsOf(row).forEach(topics::check);
          planned.add(world.messages().plan(row, source.orElseThrow()));
        }
      } catch (BrokerException e) {
        if (e.code() == ErrorCode.INTERNAL) {
          postpone(row, e);
        } else if (e.code().kind() == ErrorCode.Kind.USER) {
          reject(row, e.describe());
        } else if (planned.isEmpty()) {
          throw e;
        } else {
          // Write the rows planned so far; the remaining rows are read again by the next poll.
          return planned;
        }
      }
    }
    return planned;
  }

  private void write(List<Planned> planned) {
    try {
      send(planned);
    } catch (BrokerException e) {
      boolean refused = e.code() == ErrorCode.INTERNAL || e.code().kind() == ErrorCode.Kind.USER;
      if (!refused) {
        throw e;
      }
      if (planned.size() > 1) {
        // One of the rows caused the failure. Write the rows individually, so that it does not
        // block the others.
        planned.stream().filter(one -> mayGo(one.row())).forEach(one -> write(List.of(one)));
      } else if (e.getCause() instanceof StorageException.TooLarge) {
        reject(planned.getFirst().row(), e.describe());
      } else {
        postpone(planned.getFirst().row(), e);
      }
    }
  }

  private void send(List<Planned> planned) {
    WriteBatch.Builder batch = WriteBatch.builder().durability(Durability.DURABLE);
    long bytes = 0;
    for (Planned one : planned) {
      batch.add(one.write().mutation());
      bytes += one.write().message().size();
    }
    long weight = bytes;
    MovedRows rows = MovedRows.of(planned.stream().map(Planned::row).toList());
    world.gate().enter(weight);
    try {
      var receipt = awaited(world.gate().during(() -> table.move(batch.build(), rows)));
      if (!receipt.applied()) {
        throw new BrokerException(
            ErrorCode.NOT_SERVING, "the store did not apply the batch", "The write will be retried.");
      }
    } finally {
      world.gate().leave(weight);
    }
    planned.forEach(this::sent);
  }

  private static <T> T awaited(CompletionStage<T> stage) {
    CompletableFuture<T> future = stage.toCompletableFuture();
    try {
      return future.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof IllegalArgumentException refused) {
        throw new BrokerException(
            ErrorCode.MESSAGE_ILLEGAL, "" + refused.getMessage(), "The write will be retried.", refused);
      }
      throw Failures.of(e);
    }
  }

  private void sent(Planned one) {
    tally.moved.increment();
    one.write().onStored(world.counters(), world.delivery());
  }

  private void reject(IntakeRow row, String reason) {
    table.reject(row, reason);
    tally.rejected.increment();
    LOG.warn(
        "intake {}: row {} for topic {} can never be sent and was set aside" + " (escrow_intake_rejected): {}",
        name,
        row.id(),
        row.topic(),
        reason);
  }

  private void postpone(IntakeRow row, Exception why) {
    tally.failures.increment();
    if (postponed.size() < MOST_POSTPONED) {
      long untilNs = world.time().nanos() + POSTPONED.toNanos();
      postponed.put(row.id(), new Postponed(untilNs, row.orderingKey()));
    }
    LOG.warn(
        "intake {}: row {} for topic {} cannot be moved now, the next attempt is in {} s: {}",
        name,
        row.id(),
        row.topic(),
        POSTPONED.toSeconds(),
        why.getMessage());
  }

  private void count() {
    long nowNs = world.time().nanos();
    if (nowNs - countedNs >= COUNT_EVERY.toNanos()) {
      countedNs = nowNs;
      tally.figures = table.figures();
    }
  }

  private void trouble(RuntimeException e) {
    tally.failures.increment();
    String what = String.valueOf(e.getMessage());
    if (tally.trouble.isEmpty()) {
      String remedy = e instanceof StorageException known ? known.remedy() : "";
      LOG.warn("intake {}: moving is paused and rows remain in the table: {}. {}", name, what, remedy);
    }
    tally.trouble = what;
    if (e instanceof StorageException) {
      source = OptionalLong.empty();
    }
  }

  private void well() {
    if (!tally.trouble.isEmpty()) {
      LOG.info("intake {}: moving has resumed", name);
      tally.trouble = "";
    }
  }

  private void rest(Duration pause) {
    try {
      boolean _ = stopping.await(pause.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
