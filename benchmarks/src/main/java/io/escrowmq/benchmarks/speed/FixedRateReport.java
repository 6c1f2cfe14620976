package io.escrowmq.benchmarks.speed;

import static io.escrowmq.benchmarks.harness.BenchmarkSetup.format;

import io.escrowmq.benchmarks.speed.LatencyTimeline.Second;
import java.io.PrintStream;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Prints the seconds of each turn of {@link FixedRateBenchmark}, and a summary of all turns. */
final class FixedRateReport {

  /** Local time, as {@code jfr print} shows it. */
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneId.systemDefault());

  private static final List<Column> COLUMNS =
      List.of(
          new Column("messages/s", turn -> turn.sends().measurement().perSecond()),
          new Column("p50", turn -> turn.sends().millis(50)),
          new Column("p99", turn -> turn.sends().millis(99)),
          new Column("p99.9", turn -> turn.sends().millis(99.9)),
          new Column("p99.996", turn -> turn.sends().millis(99.996)),
          new Column("max", turn -> turn.sends().millis(100)),
          new Column("disk max", turn -> LatencyResult.millis(turn.sends().disk(), 100)),
          new Column("sleep max", turn -> LatencyResult.millis(turn.sends().sleep(), 100)),
          new Column("% of core", turn -> turn.sends().measurement().serverCorePercent()),
          new Column("of it JIT", turn -> turn.sends().measurement().compilerCorePercent()),
          new Column("B written", turn -> turn.sends().measurement().writtenPerMessage()),
          new Column("read/s", Turn::readPerSecond),
          new Column("read B/B", Turn::coldShare));

  private final PrintStream out;
  private final Map<String, List<Turn>> turnsBySide = new LinkedHashMap<>();

  private record Turn(LatencyResult sends, double readPerSecond, double coldShare) {}

  private record Column(String name, ToDoubleFunction<Turn> figure) {}

  FixedRateReport(PrintStream out) {
    this.out = out;
  }

  /**
   * Adds a turn and prints its seconds. The last two arguments are NaN without a consumer.
   *
   * @param coldShare the bytes read from the device per byte of the backlog
   */
  void add(String side, LatencyResult sends, double readPerSecond, double coldShare) {
    List<Turn> turns = turnsBySide.computeIfAbsent(side, _ -> new ArrayList<>());
    turns.add(new Turn(sends, readPerSecond, coldShare));
    out.print(
        format(
            "%n%s, turn %d: p99.996 %.1f ms%s%n",
            side,
            turns.size(),
            sends.millis(99.996),
            Double.isNaN(readPerSecond) ? "" : format(", read %,.0f/s", readPerSecond)));
    print(sends.seconds());
  }

  void printSummary(String title) {
    ResultTable medians = table("median of the turns, latency in ms");
    ResultTable ranges = table("");
    turnsBySide.forEach((side, turns) -> {
      medians.add(side, row(turns, FixedRateReport::median));
      ranges.add(side + ": lowest", row(turns, Collections::min));
      ranges.add(side + ": highest", row(turns, Collections::max));
    });
    out.print(format("%n%s%n%s%s", title, medians, ranges.rows()));
    turnsBySide.forEach(this::printTotals);
    printWorstTurn();
  }

  /** Compares the first side's worst turn with the other sides, because a median hides stalls. */
  private void printWorstTurn() {
    List<String> sides = List.copyOf(turnsBySide.keySet());
    double worst = Collections.max(tails(sides.getFirst()));
    out.print(format("%np99.996 in the worst turn of %s: %.1f ms%n", sides.getFirst(), worst));
    for (String other : sides.subList(1, sides.size())) {
      double median = median(tails(other));
      out.print(
          format(
              "p99.996 in the median turn of %s: %.1f ms; ratio %.2f%n",
              other, median, worst / median));
    }
  }

  private List<Double> tails(String side) {
    return turnsBySide.getOrDefault(side, List.of()).stream()
        .map(turn -> turn.sends().millis(99.996))
        .toList();
  }

  private static double median(List<Double> figures) {
    List<Double> sorted = figures.stream().sorted().toList();
    return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
  }

  private static ResultTable table(String title) {
    return new ResultTable(title, COLUMNS.stream().map(Column::name).toArray(String[]::new));
  }

  private static double[] row(List<Turn> turns, ToDoubleFunction<List<Double>> statistic) {
    return COLUMNS.stream()
        .map(column -> turns.stream().map(column.figure()::applyAsDouble).toList())
        .mapToDouble(statistic)
        .toArray();
  }

  private void printTotals(String side, List<Turn> turns) {
    LatencyResult all = turns.stream().map(Turn::sends).reduce(LatencyResult::plus).orElseThrow();
    List<Second> seconds = all.seconds();
    out.print(
        format(
            "%n%s, all turns: p99.996 %.1f ms, %,.0f B written per message, %,d of %,d sends over 20 ms%n"
                + "  %d of %d seconds were quiet, with %,d sends over 20 ms%n",
            side,
            all.millis(99.996),
            all.measurement().writtenPerMessage(),
            seconds.stream().mapToLong(second -> second.sends().slow()).sum(),
            all.measurement().messages(),
            seconds.stream().filter(Second::quiet).count(),
            seconds.size(),
            seconds.stream().mapToLong(second -> second.sends().slowWhileQuiet()).sum()));
    print(seconds.stream().filter(second -> second.sends().slowWhileQuiet() > 0).toList());
  }

  private void print(List<Second> seconds) {
    if (!seconds.isEmpty()) {
      out.println("  slowest due   send ms  disk ms sleep ms client GC over 20 ms");
    }
    for (Second second : seconds) {
      out.print(
          format(
              "  %s %8.1f %8.1f %8.1f %9.0f %10d%s%n",
              TIME.format(second.sends().slowestDue()),
              second.sends().slowestNanos() / 1e6,
              second.diskNanos() / 1e6,
              second.sleepNanos() / 1e6,
              second.pauseNanos() / 1e6,
              second.sends().slow(),
              second.quiet() ? "  quiet" : ""));
    }
  }
}
