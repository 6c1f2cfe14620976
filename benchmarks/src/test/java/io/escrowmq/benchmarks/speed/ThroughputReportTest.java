package io.escrowmq.benchmarks.speed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

final class ThroughputReportTest {

  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final ThroughputReport report =
      new ThroughputReport(new PrintStream(printed, true, UTF_8));

  @Test
  void theRatioIsTheMedianOfThePairedTurns() {
    addTurns("EscrowMQ", 100, 200, 900);
    addTurns("Kafka", 200, 50, 300);

    report.printSummary();

    assertThat(printed.toString(UTF_8)).contains("ratio to Kafka: 3.00 (0.50 to 4.00)");
  }

  private void addTurns(String side, long... rates) {
    for (long rate : rates) {
      report.add(
          "sending",
          side,
          new Measurement(rate, 1_000_000_000, new ResourceUsage(0, 0, 0, 0, 0, 0)));
    }
  }
}
