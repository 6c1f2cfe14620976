package io.escrowmq.benchmarks.speed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FixedRateReportTest {

  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final FixedRateReport report = new FixedRateReport(new PrintStream(printed, true, UTF_8));

  @Test
  void theWorstTurnIsComparedWithTheOtherSidesMedian() {
    addTurns("EscrowMQ", 1, 20, 2);
    addTurns("Kafka", 30, 5, 10);

    report.printSummary("cold read");

    assertThat(printed.toString(UTF_8))
        .contains("worst turn of EscrowMQ: 20.0 ms", "median turn of Kafka: 10.0 ms; ratio 2.00");
  }

  private void addTurns(String side, long... latenciesMs) {
    LatencyTimeline timeline =
        new LatencyTimeline(
            Instant.EPOCH, 0, new StallProbes.Stalls(List.of(), List.of(), List.of()));
    Measurement oneSend = new Measurement(1, 1, new ResourceUsage(0, 0, 0, 0, 0, 0));
    for (long ms : latenciesMs) {
      report.add(side, timeline.result(List.of(new Interval(0, ms * 1_000_000)), oneSend), 1, 1);
    }
  }
}
