package io.escrowmq.benchmarks.speed;

import java.awt.Color;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.knowm.xchart.ChartEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.XYSeries;
import org.knowm.xchart.style.Styler;
import org.knowm.xchart.style.XYStyler;
import org.knowm.xchart.style.lines.SeriesLines;
import org.knowm.xchart.style.markers.SeriesMarkers;

/**
 * A line chart with a logarithmic y axis and one colour for each compared server. Not thread-safe.
 */
final class LinePlot {

  /** From the Okabe-Ito palette, whose colours remain distinct with colour blindness. */
  private static final List<Color> COLOURS =
      List.of(new Color(0x0072B2), new Color(0xD55E00), new Color(0xE69F00), new Color(0x009E73));

  private static final String NUMBER_PATTERN = "#,##0.##";

  private final XYChart chart;
  private final List<String> sides = new ArrayList<>();
  private final Map<Line, List<Point>> lines = new LinkedHashMap<>();

  private record Line(String side, String label, boolean dashed) {}

  private record Point(double x, double y) {}

  LinePlot(String title, String xTitle, String yTitle, boolean logarithmicX) {
    chart =
        new XYChartBuilder()
            .width(960)
            .height(540)
            .title(title)
            .xAxisTitle(xTitle)
            .yAxisTitle(yTitle)
            .build();
    XYStyler style = chart.getStyler();
    style.setChartBackgroundColor(Color.WHITE);
    style.setPlotGridLinesColor(new Color(0xDDDDDD));
    style.setLegendPosition(Styler.LegendPosition.OutsideE);
    style.setLegendBorderColor(Color.WHITE);
    style.setXAxisLogarithmic(logarithmicX);
    style.setYAxisLogarithmic(true);
    // Format the labels with patterns. With a formatting function, XChart labels a logarithmic axis
    // as if it were linear.
    style.setLocale(Locale.ROOT);
    style.setXAxisDecimalPattern(NUMBER_PATTERN);
    style.setYAxisDecimalPattern(NUMBER_PATTERN);
  }

  /**
   * Assigns the next colour to a server that has no points yet, so that the colours do not depend
   * on the order of measurement.
   */
  void reserveColour(String side) {
    if (!sides.contains(side)) {
      sides.add(side);
    }
  }

  void add(String side, double x, double y) {
    add(new Line(side, side, false), x, y);
  }

  /**
   * Adds one point to each of the server's two latency lines: the 99th and the 99.996th percentile.
   */
  void add(String side, double x, LatencyResult latency) {
    add(new Line(side, side + ": p99", false), x, latency.millis(99));
    add(new Line(side, side + ": p99.996", true), x, latency.millis(99.996));
  }

  private void add(Line line, double x, double y) {
    reserveColour(line.side());
    lines.computeIfAbsent(line, _ -> new ArrayList<>()).add(new Point(x, y));
  }

  /** Writes a PNG file and returns its path. May be called once. */
  Path save(Path directory, String fileName) throws IOException {
    lines.keySet().stream()
        .sorted(Comparator.comparingInt(line -> sides.indexOf(line.side())))
        .forEach(this::draw);
    spanWholeDecades();
    return Files.write(
        Files.createDirectories(directory).resolve(fileName), ChartEncoder.getBytes(chart, "png"));
  }

  private void draw(Line line) {
    List<Point> points =
        lines.getOrDefault(line, List.of()).stream()
            .sorted(Comparator.comparingDouble(Point::x))
            .toList();
    XYSeries series =
        chart.addSeries(
            line.label(),
            points.stream().map(Point::x).toList(),
            points.stream().map(Point::y).toList());
    Color colour = COLOURS.get(sides.indexOf(line.side()) % COLOURS.size());
    series.setLineColor(colour);
    series.setMarkerColor(colour);
    series.setLineStyle(line.dashed() ? SeriesLines.DASH_DASH : SeriesLines.SOLID);
    series.setMarker(line.dashed() ? SeriesMarkers.DIAMOND : SeriesMarkers.CIRCLE);
  }

  /**
   * Extends the y axis to a power of ten at both ends, because a logarithmic axis has labels only
   * at powers of ten.
   */
  private void spanWholeDecades() {
    DoubleSummaryStatistics values =
        lines.values().stream().flatMap(List::stream).mapToDouble(Point::y).summaryStatistics();
    chart.getStyler().setYAxisMin(Math.pow(10, Math.floor(Math.log10(values.getMin()))));
    chart.getStyler().setYAxisMax(Math.pow(10, Math.floor(Math.log10(values.getMax())) + 1));
  }
}
