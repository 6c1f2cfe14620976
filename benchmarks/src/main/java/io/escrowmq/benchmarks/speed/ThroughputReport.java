package io.escrowmq.benchmarks.speed;

import static io.escrowmq.benchmarks.harness.BenchmarkSetup.format;

import io.escrowmq.benchmarks.harness.RoundResults;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** Prints the rates of alternating turns, and at the end their medians. Not thread-safe. */
final class ThroughputReport {

  private final PrintStream out;

  /** The turns by title and side. The sorted titles put the phases of one load side by side. */
  private final Map<String, Map<String, List<Measurement>>> turns = new TreeMap<>();

  ThroughputReport(PrintStream out) {
    this.out = out;
  }

  /** Adds and prints a turn. The first side of a title is compared with its other sides. */
  void add(String title, String side, Measurement turn) {
    turns
        .computeIfAbsent(title, _ -> new LinkedHashMap<>())
        .computeIfAbsent(side, _ -> new ArrayList<>())
        .add(turn);
    out.print(
        format(
            "%s, %s: %,.0f/s; server ns %,.0f, of it JIT %,.0f%n",
            side,
            title,
            turn.perSecond(),
            turn.perMessage(turn.usage().serverNanos()),
            turn.perMessage(turn.usage().compilerNanos())));
  }

  void printSummary() {
    turns.forEach(this::printTable);
  }

  private void printTable(String title, Map<String, List<Measurement>> sides) {
    ResultTable table =
        new ResultTable(
            title,
            "messages/s",
            "worst turn",
            "best turn",
            "server ns",
            "of it JIT",
            "client ns",
            "B written",
            "B read");
    sides.forEach((side, own) -> table.add(side, medians(own)));
    out.print(format("%n%s%s", table.header(), table.rows()));
    List<Measurement> first = sides.values().iterator().next();
    sides.entrySet().stream()
        .skip(1)
        .forEach(peer -> printRatios(first, peer.getKey(), peer.getValue()));
  }

  private static double[] medians(List<Measurement> turns) {
    List<Double> rates = turns.stream().map(Measurement::perSecond).toList();
    return new double[] {
      RoundResults.median(rates),
      Collections.min(rates),
      Collections.max(rates),
      median(turns, it -> it.perMessage(it.usage().serverNanos())),
      median(turns, it -> it.perMessage(it.usage().compilerNanos())),
      median(turns, it -> it.perMessage(it.usage().clientNanos())),
      median(turns, Measurement::writtenPerMessage),
      median(turns, it -> it.perMessage(it.usage().deviceReadBytes()))
    };
  }

  private static double median(List<Measurement> turns, ToDoubleFunction<Measurement> figure) {
    return RoundResults.median(turns.stream().map(figure::applyAsDouble).toList());
  }

  /** Divides each turn by the peer's turn of the same number, which ran at about the same time. */
  private void printRatios(List<Measurement> own, String peer, List<Measurement> peers) {
    List<Double> ratios =
        IntStream.range(0, own.size())
            .mapToObj(i -> own.get(i).perSecond() / peers.get(i).perSecond())
            .toList();
    out.print(
        format(
            "  ratio to %s: %.2f (%.2f to %.2f)%n",
            peer, RoundResults.median(ratios), Collections.min(ratios), Collections.max(ratios)));
  }
}
