package io.escrowmq.benchmarks.speed;

import static io.escrowmq.benchmarks.harness.BenchmarkSetup.format;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A table with one row for each compared server, followed by the ratios of the first row to each
 * other row.
 */
final class ResultTable {

  private final String title;
  private final List<String> columns;
  private final List<Row> rows = new ArrayList<>();

  private record Row(String name, List<Double> values) {}

  ResultTable(String title, String... columns) {
    this.title = title;
    this.columns = List.of(columns);
  }

  /** Adds a row. {@link Double#NaN} stands for a figure that does not apply. */
  void add(String name, double... values) {
    rows.add(new Row(name, Arrays.stream(values).boxed().toList()));
  }

  static ResultTable ofSending(
      Workload workload, List<ComparedServer> sides, List<ThroughputResult> results) {
    ResultTable table =
        new ResultTable(
            workload.title(),
            "messages/s",
            "worst turn",
            "best turn",
            "MB/s",
            "server ns",
            "of it JIT",
            "% of core",
            "client ns",
            "device B/B",
            "B written");
    for (int i = 0; i < sides.size(); i++) {
      Measurement sent = results.get(i).sent();
      ResourceUsage usage = sent.usage();
      table.add(
          sides.get(i).name(),
          sent.perSecond(),
          results.get(i).minRate(),
          results.get(i).maxRate(),
          sent.perSecond() * workload.bodyBytes() / 1e6,
          sent.perMessage(usage.serverNanos()),
          sent.perMessage(usage.compilerNanos()),
          sent.serverCorePercent(),
          sent.perMessage(usage.clientNanos()),
          sent.writtenPerMessage() / workload.bodyBytes(),
          sent.writtenPerMessage());
    }
    return table;
  }

  static ResultTable ofReading(
      String title, int bodyBytes, List<ComparedServer> sides, List<Measurement> results) {
    ResultTable table =
        new ResultTable(
            title, "messages/s", "MB/s", "server ns", "of it JIT", "client ns", "device B/B");
    for (int i = 0; i < sides.size(); i++) {
      Measurement read = results.get(i);
      table.add(
          sides.get(i).name(),
          read.perSecond(),
          read.perSecond() * bodyBytes / 1e6,
          read.perMessage(read.usage().serverNanos()),
          read.perMessage(read.usage().compilerNanos()),
          read.perMessage(read.usage().clientNanos()),
          read.perMessage(read.usage().deviceReadBytes()) / bodyBytes);
    }
    return table;
  }

  static ResultTable ofLatencies(
      String title, List<ComparedServer> sides, List<LatencyResult> results) {
    ResultTable table = latencies(title);
    for (int i = 0; i < sides.size(); i++) {
      table.add(sides.get(i).name(), results.get(i));
    }
    return table;
  }

  /** Returns an empty table for {@link #add(String, LatencyResult)}. */
  static ResultTable latencies(String title) {
    return new ResultTable(
        title,
        "messages/s",
        "p50",
        "p99",
        "p99.9",
        "p99.996",
        "max",
        "over 20 ms",
        "disk p99",
        "disk max",
        "sleep p99",
        "sleep max",
        "% of core");
  }

  void add(String name, LatencyResult result) {
    add(
        name,
        result.measurement().perSecond(),
        result.millis(50),
        result.millis(99),
        result.millis(99.9),
        result.millis(99.996),
        result.millis(100),
        (double) result.sendsOver(LatencyTimeline.SLOW_SEND_NANOS),
        LatencyResult.millis(result.disk(), 99),
        LatencyResult.millis(result.disk(), 100),
        LatencyResult.millis(result.sleep(), 99),
        LatencyResult.millis(result.sleep(), 100),
        result.measurement().serverCorePercent());
  }

  String header() {
    return line(title, columns);
  }

  /** Returns the rows without ratios. */
  String rows() {
    return rows.stream().map(ResultTable::line).collect(Collectors.joining());
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(header()).append(rows());
    Row first = rows.getFirst();
    for (Row peer : rows.subList(1, rows.size())) {
      List<Double> ratios =
          IntStream.range(0, columns.size())
              .mapToObj(i -> first.values().get(i) / peer.values().get(i))
              .toList();
      text.append(line(new Row("ratio to " + peer.name(), ratios)));
    }
    return text.toString();
  }

  private static String line(Row row) {
    return line("  " + row.name(), row.values().stream().map(ResultTable::number).toList());
  }

  private static String line(String name, List<String> cells) {
    StringBuilder line = new StringBuilder(format("%-42s", name));
    cells.forEach(cell -> line.append(format(" %10s", cell)));
    return line.append(System.lineSeparator()).toString();
  }

  private static String number(double value) {
    return Double.isFinite(value) ? BenchmarkSetup.formatResult(value) : "-";
  }
}
