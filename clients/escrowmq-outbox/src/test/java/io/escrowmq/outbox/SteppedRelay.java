package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import javax.sql.DataSource;

/** A relay without threads, with a clock of its own. */
final class SteppedRelay implements ClientClock {
  private static final AtomicLong HOLDERS = new AtomicLong();

  final RelayContext context;
  final RelayStateMachine machine;
  final OutboxAdmin admin;
  private final RelayConnection connection;
  private long elapsedMs;
  private boolean stepping;

  SteppedRelay(TestDatabase database, OutboxBrokers brokers) {
    this(database.pool(Callable::call), OutboxTable.create(), brokers);
  }

  SteppedRelay(DataSource pool, OutboxTable table, OutboxBrokers brokers) {
    this(pool, table, brokers, HOLDERS.incrementAndGet());
  }

  SteppedRelay(DataSource pool, OutboxTable table, OutboxBrokers brokers, long holder) {
    context = new RelayContext("test", this, Runnable::run);
    connection = new RelayConnection(pool);
    admin = new OutboxAdmin(pool, table, this);
    machine = new RelayStateMachine(brokers, connection, table, admin, holder, context);
  }

  /** Advances the clock, and takes one step unless the relay is paused within a step. */
  void step(long afterMs) {
    elapsedMs += afterMs;
    if (!stepping) {
      stepping = true;
      machine.step();
      connection.close();
      stepping = false;
    }
  }

  /** Handles signals until there are none, while no time passes. */
  void settle() throws InterruptedException {
    for (int steps = 0; context.awaitSignal(0); steps++) {
      assertThat(steps).as("steps without a wait").isLessThan(5_000);
      step(0);
    }
  }

  void run(long durationMs) throws InterruptedException {
    for (long passed = 0; passed < durationMs; passed += 100) {
      step(100);
      settle();
    }
  }

  @Override
  public long nanos() {
    return TimeUnit.MILLISECONDS.toNanos(elapsedMs);
  }

  @Override
  public long nowMs() {
    return SYSTEM.nowMs() + elapsedMs;
  }

  @Override
  public RandomGenerator random() {
    throw new UnsupportedOperationException("the relay's logic is deterministic");
  }
}
