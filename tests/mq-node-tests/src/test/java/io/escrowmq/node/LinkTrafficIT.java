package io.escrowmq.node;

import static io.escrowmq.node.LinkedNodes.TIMEOUT;
import static io.escrowmq.node.LinkedNodes.address;
import static io.escrowmq.node.LinkedNodes.awaitCount;
import static io.escrowmq.node.LinkedNodes.bounds;
import static io.escrowmq.node.LinkedNodes.send;
import static io.escrowmq.node.LinkedNodes.site;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.server.process.SimulatedLine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Measures the throughput and the traffic of a link on a slow network. */
@Tag("campaign")
@Execution(ExecutionMode.CONCURRENT)
final class LinkTrafficIT {

  private static final String READINGS = "readings";
  private static final String ALARMS = "alarms";
  private static final int LINE_BYTES_PER_SECOND = 8_000;

  @TempDir Path directory;
  private final LinkedNodes nodes = new LinkedNodes();
  private final Random random = new Random(1);

  @AfterEach
  void close() {
    nodes.close();
  }

  private EscrowNode start(SiteSettings site) {
    return nodes.start(
        LinkedNodes.settings(directory.resolve(site.name()), Map.of("ring-bytes", "16777216"))
            .withSite(site),
        READINGS,
        ALARMS);
  }

  private void fill(EscrowNode node, int thousands) {
    for (int i = 0; i < thousands; i++) {
      IntStream.range(0, 1_000)
          .mapToObj(device -> {
            String json =
                "{\"device\":\"sensor-"
                    + device % 100
                    + "\",\"time\":"
                    + System.currentTimeMillis()
                    + ",\"temperature\":"
                    + random.nextInt(4_000) / 100.0
                    + ",\"humidity\":"
                    + random.nextInt(1_000) / 10.0
                    + ",\"battery\":"
                    + random.nextInt(100)
                    + ",\"ok\":true}";
            return node.broker()
                .sending()
                .send(
                    LinkedNodes.request(
                        READINGS, "TAGS\u0001" + device % 100 + "/temp", json.getBytes(UTF_8)))
                .toCompletableFuture();
          })
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private static void awaitBatches(EscrowNode receiver, int batches) {
    for (int i = 0; i < batches; i++) {
      long before = bounds(receiver, READINGS).max();
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(20))
          .until(() -> bounds(receiver, READINGS).max() > before);
    }
  }

  @ParameterizedTest
  @CsvSource({"true, 8000", "true, 4000", "false, 4000"})
  void aBacklogUsesTheRateAndAnAlarmOvertakesIt(boolean up, int cap) throws Exception {
    EscrowNode centre = start(SiteSettings.DEFAULT);
    try (SimulatedLine line = new SimulatedLine(() -> address(centre))) {
      line.slowDown(LINE_BYTES_PER_SECOND, Duration.ofMillis(600));
      String topics = READINGS + "," + ALARMS;
      EscrowNode shop =
          start(site("shop", line.address(), up ? topics : "", up ? "" : topics, cap));
      EscrowNode source = up ? shop : centre;
      EscrowNode receiver = up ? centre : shop;
      fill(source, 40);
      awaitBatches(receiver, 5);
      long startNanos = System.nanoTime();
      long bytesBefore = line.bytes();
      long messagesBefore = bounds(receiver, READINGS).max();
      awaitBatches(receiver, 4);
      long bytes = line.bytes() - bytesBefore;
      double rate = bytes / secondsSince(startNanos);
      long bytesPerReading = bytes / (bounds(receiver, READINGS).max() - messagesBefore);

      // The worst moment for an alarm is just after a batch has started.
      await().atMost(TIMEOUT).until(() -> line.bytes() > bytesBefore + bytes + 1_000);
      startNanos = System.nanoTime();
      send(source, ALARMS, new byte[100]).join();
      awaitCount(receiver, ALARMS, 1);
      double alarmSeconds = secondsSince(startNanos);
      System.out.printf(
          "measured: up=%s, %.0f of %s bytes/s, %s bytes a reading, alarm after %.1f s%n",
          up, rate, cap, bytesPerReading, alarmSeconds);
      assertThat(rate).isBetween(0.9 * cap, 1.1 * cap);
      assertThat(bytesPerReading).isLessThanOrEqualTo(60);
      assertThat(alarmSeconds).isLessThan(15);
    }
  }

  @Test
  void anIdleLinkSendsLittleAndStaysConnected() throws Exception {
    EscrowNode centre = start(SiteSettings.DEFAULT);
    try (SimulatedLine line = new SimulatedLine(() -> address(centre))) {
      EscrowNode shop = start(site("shop", line.address(), READINGS, ALARMS, 0));
      send(centre, ALARMS, new byte[1]).join();
      awaitCount(shop, ALARMS, 1);
      long before = line.bytes();
      Duration idle = Duration.ofMinutes(3);
      await()
          .during(idle)
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> shop.broker().links().admin().list().getFirst().connected());
      long bytesPerDay = (line.bytes() - before) * Duration.ofDays(1).dividedBy(idle);
      System.out.println("measured: idle, " + bytesPerDay + " bytes a day without TCP and TLS");
      assertThat(bytesPerDay).isLessThan(2_500_000);
    }
  }

  @Test
  void aLargeBacklogCrossesTheLoopbackInterface() {
    int thousands = 500;
    EscrowNode centre = start(SiteSettings.DEFAULT);
    long startNanos = System.nanoTime();
    try (EscrowNode unlinked = start(new SiteSettings("shop", "", List.of()))) {
      fill(unlinked, thousands);
    }
    double sendSeconds = secondsSince(startNanos);
    start(site("shop", address(centre), READINGS, "", 0));
    startNanos = System.nanoTime();
    awaitCount(centre, READINGS, thousands * 1_000L);
    double rate = thousands * 1_000 / secondsSince(startNanos);
    System.out.printf(
        "measured: %.0f messages/s copied, %.0f sent locally%n",
        rate, thousands * 1_000 / sendSeconds);
    assertThat(rate).isGreaterThan(50_000);
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }
}
