package io.escrowmq.broker.intake;

import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.StoreIntake;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.ToLongFunction;

/**
 * Manages the movers of a broker's intake tables. Thread-safe.
 */
public final class Intakes implements AutoCloseable {

  /**
   * The total time to wait for all movers to stop.
   */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private final IntakeMover.World world;
  private final List<IntakeMover> movers = new CopyOnWriteArrayList<>();

  public Intakes(IntakeMover.World world) {
    this.world = world;
  }

  /**
   * Registers and checks a table. {@link #start} starts moving its rows.
   */
  public void add(String name, StoreIntake table, IntakeTopics topics) {
    IntakeMover mover = new IntakeMover(name, table, topics, world);
    movers.add(mover);
    mover.check();
  }

  public void start() {
    movers.forEach(IntakeMover::start);
  }

  public void addTo(Map<String, Long> statistics) {
    if (movers.isEmpty()) {
      return;
    }
    statistics.put("intake-moved-messages-total", sum(tally -> tally.moved.sum()));
    statistics.put("intake-rejected-messages-total", sum(tally -> tally.rejected.sum()));
    statistics.put("intake-failures-total", sum(tally -> tally.failures.sum()));
    statistics.put("intake-waiting-rows", sum(tally -> tally.figures.waitingRows()));
    statistics.put("intake-rejected-rows", sum(tally -> tally.figures.rejectedRows()));
    statistics.put("intake-stalled", sum(tally -> tally.trouble.isEmpty() ? 0 : 1));
    long oldest =
        movers.stream()
            .map(mover -> mover.tally().figures)
            .mapToLong(IntakeFigures::oldestMs)
            .max()
            .orElse(0);
    statistics.put("intake-oldest-row-ms", oldest);
  }

  private long sum(ToLongFunction<IntakeMover.Tally> figure) {
    return movers.stream().map(IntakeMover::tally).mapToLong(figure).sum();
  }

  /**
   * Stops every mover. An in-flight batch is completed if its store responds.
   */
  @Override
  public void close() {
    movers.forEach(IntakeMover::stop);
    long endNanos = world.time().nanos() + PATIENCE.toNanos();
    for (IntakeMover mover : movers) {
      mover.awaitEnd(Duration.ofNanos(Math.max(0, endNanos - world.time().nanos())));
    }
  }
}
