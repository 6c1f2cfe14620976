package io.escrowmq.benchmarks.transfer;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.transfer.TransferCostMeter.Cost;
import io.escrowmq.benchmarks.transfer.TransferSides.RunningSide;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Measures the processor time of a transfer on each {@link Rung}, and prints the difference to the
 * previous rung. The figures are means, so the differences add up to the gap between the ends.
 */
final class TransferLadder {

  /** Many short turns, because the speed of a shared machine changes within seconds. */
  private static final int TURNS = 12;

  private static final int WARM_UP_TURNS = 4;

  /** The rungs between the ends share nearly all of their code with one of the ends. */
  private static final long WARM_UP_DIVISOR_BETWEEN_ENDS = 10;

  /** In the order of reading before a turn, so that the application's time omits the readings. */
  private static final List<Cost> COSTS =
      List.of(
          Cost.STATEMENTS,
          Cost.ROUND_TRIPS,
          Cost.WAL_BYTES,
          Cost.DATABASE_MICROS,
          Cost.BROKER_JIT_MICROS,
          Cost.BROKER_MICROS,
          Cost.APPLICATION_JIT_MICROS,
          Cost.ALLOCATED_BYTES,
          Cost.APPLICATION_MICROS);

  private static final String ROW = "%-16s %7s %7s %12s %7s %12s %7s %7s %10s %6s %6s %9s%n";

  private final BenchmarkSetup setup;
  private final TransferCostMeter meter;
  private final int threads;
  private final Map<Rung, RunningSide> sides;
  private final Map<Rung, List<Turn>> turns = new EnumMap<>(Rung.class);

  private record Turn(long transfers, long nanos, Map<Cost, Long> used) {
    double perSecond() {
      return transfers * 1e9 / nanos;
    }

    double each(Cost cost) {
      return (double) Objects.requireNonNull(used.get(cost)) / transfers;
    }

    double applicationMicros() {
      return each(Cost.APPLICATION_MICROS) - each(Cost.APPLICATION_JIT_MICROS);
    }

    double databaseMicros() {
      return each(Cost.DATABASE_MICROS);
    }

    double brokerMicros() {
      return each(Cost.BROKER_MICROS) - each(Cost.BROKER_JIT_MICROS);
    }
  }

  /**
   * Creates a ladder.
   *
   * @param sides in the order of the rungs
   */
  TransferLadder(
      BenchmarkSetup setup, TransferCostMeter meter, int threads, Map<Rung, RunningSide> sides) {
    this.setup = setup;
    this.meter = meter;
    this.threads = threads;
    this.sides = sides;
  }

  /**
   * Measures and prints all rungs.
   *
   * @param warmUp the time for each end of the ladder
   */
  void run(Duration warmUp) throws Exception {
    List<Rung> rungs = List.copyOf(sides.keySet());
    Rung top = rungs.contains(Rung.PRODUCT) ? Rung.PRODUCT : rungs.getLast();
    for (int turn = 0; turn < WARM_UP_TURNS; turn++) {
      for (Rung rung : rungs) {
        boolean end = rung == rungs.getFirst() || rung == top;
        measure(rung, warmUp.dividedBy(WARM_UP_TURNS * (end ? 1 : WARM_UP_DIVISOR_BETWEEN_ENDS)));
        meter.awaitIdle(side(rung));
      }
    }
    for (int turn = 0; turn < TURNS; turn++) {
      // Both directions, so that a trend of the machine favours neither end.
      for (Rung rung : turn % 2 == 0 ? rungs : rungs.reversed()) {
        turns
            .computeIfAbsent(rung, _ -> new ArrayList<>())
            .add(measure(rung, setup.length().dividedBy(TURNS)));
      }
    }
    print(rungs, top);
  }

  private Turn measure(Rung rung, Duration length) throws Exception {
    RunningSide side = side(rung);
    Map<Cost, Long> before = read(side, COSTS);
    long start = System.nanoTime();
    long transfers = side.transfer(new ClientLoad(length), threads, BankLedger.ACCOUNTS);
    side.ledger().awaitCredits();
    long nanos = System.nanoTime() - start;
    Map<Cost, Long> used = read(side, COSTS.reversed());
    before.forEach((cost, total) -> used.merge(cost, -total, Long::sum));
    return new Turn(transfers, nanos, used);
  }

  private Map<Cost, Long> read(RunningSide side, List<Cost> costs) throws IOException {
    Map<Cost, Long> totals = new EnumMap<>(Cost.class);
    for (Cost cost : costs) {
      totals.put(cost, meter.read(side, cost));
    }
    return totals;
  }

  private void print(List<Rung> rungs, Rung top) {
    setup.print(
        "%nladder, 10,000 accounts, %d threads: processor time of each transfer in us, without the JIT compilers%n"
            + "a step is the difference to the previous rung, with the standard error of %d turns%n",
        threads, TURNS);
    setup.print(
        ROW,
        "rung",
        "rate/s",
        "app",
        "step",
        "db",
        "step",
        "broker",
        "app JIT",
        "statements",
        "trips",
        "WAL",
        "allocated");
    Rung previous = rungs.getFirst();
    for (Rung rung : rungs) {
      printRung(rung, previous);
      if (rung == top) {
        setup.print(
            "%-32s %12s %20s   rate %.2f of %s%n",
            "= sum of the steps",
            step(top, rungs.getFirst(), Turn::applicationMicros),
            step(top, rungs.getFirst(), Turn::databaseMicros),
            mean(top, Turn::perSecond) / mean(rungs.getFirst(), Turn::perSecond),
            rungs.getFirst().label());
      }
      previous = rung;
    }
  }

  private void printRung(Rung rung, Rung previous) {
    setup.print(
        ROW,
        rung.label(),
        whole(rung, Turn::perSecond),
        whole(rung, Turn::applicationMicros),
        step(rung, previous, Turn::applicationMicros),
        whole(rung, Turn::databaseMicros),
        step(rung, previous, Turn::databaseMicros),
        whole(rung, Turn::brokerMicros),
        whole(rung, turn -> turn.each(Cost.APPLICATION_JIT_MICROS)),
        BenchmarkSetup.format("%.2f", mean(rung, turn -> turn.each(Cost.STATEMENTS))),
        BenchmarkSetup.format("%.2f", mean(rung, turn -> turn.each(Cost.ROUND_TRIPS))),
        whole(rung, turn -> turn.each(Cost.WAL_BYTES)),
        whole(rung, turn -> turn.each(Cost.ALLOCATED_BYTES)));
  }

  private String whole(Rung rung, ToDoubleFunction<Turn> figure) {
    return BenchmarkSetup.format("%,.0f", mean(rung, figure));
  }

  private String step(Rung rung, Rung previous, ToDoubleFunction<Turn> figure) {
    if (rung == previous) {
      return "";
    }
    double step = mean(rung, figure) - mean(previous, figure);
    double squares =
        IntStream.range(0, TURNS)
            .mapToDouble(turn ->
                figure.applyAsDouble(turnsOf(rung).get(turn))
                    - figure.applyAsDouble(turnsOf(previous).get(turn)))
            .map(difference -> Math.pow(difference - step, 2))
            .sum();
    return BenchmarkSetup.format("%+.0f (%.0f)", step, Math.sqrt(squares / (TURNS - 1) / TURNS));
  }

  private double mean(Rung rung, ToDoubleFunction<Turn> figure) {
    return turnsOf(rung).stream().mapToDouble(figure).average().orElseThrow();
  }

  private List<Turn> turnsOf(Rung rung) {
    return Objects.requireNonNull(turns.get(rung));
  }

  private RunningSide side(Rung rung) {
    return Objects.requireNonNull(sides.get(rung));
  }
}
