package io.escrowmq.server;

import static io.escrowmq.server.SqlTestServer.ADMIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.spi.protocol.jobs.JobAdmin;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The maximum number of jobs runs in one worker with the default heap. */
@Tag("campaign")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class SqlJobLimitIT {
  private static final int KEYS = 5_000;
  private static final int EVENTS_PER_WINDOW = 20_000;
  private static final String SCRIPT =
      """
      SET 'idle-after' = 'never';
      CREATE TABLE sales (shop INT, n INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts);
      INSERT INTO totals%1$s SELECT shop, SUM(n) AS total
      FROM TUMBLE(TABLE sales, DESCRIPTOR(ts), INTERVAL '1' MINUTE)
      GROUP BY shop, window_start, window_end HAVING MAX(n) = %1$s;
      """;

  @Test
  void fiftyJobsReadABacklogTogetherAfterAKillOfTheirWorker(@TempDir Path folder) throws Exception {
    try (SqlTestServer server = SqlTestServer.start(folder, "--escrowmq.jobs.plan-timeout=2m");
        EscrowClient client = server.connect()) {
      server.send("sales");
      sendWindow(client, 0, JobAdmin.MAX_JOBS);
      for (int job = 0; job < JobAdmin.MAX_JOBS; job++) {
        server.admin("sql apply job" + job + " --yes -e", SCRIPT.formatted(job));
      }
      assertThat(server.mq(ADMIN, "sql apply more -e", SCRIPT.formatted(0)))
          .contains("limit of 50");
      awaitTotals(server, List.of(1));

      worker().destroyForcibly();
      sendWindow(client, 1, EVENTS_PER_WINDOW);
      awaitTotals(server, List.of(1, EVENTS_PER_WINDOW / KEYS));
      assertThat(server.workerExits()).isOne();
      System.out.println(
          "processor time of the second worker: "
              + worker().info().totalCpuDuration().orElseThrow());
    }
  }

  private static ProcessHandle worker() {
    return SqlTestServer.childProcesses().stream()
        .filter(it -> it.info().commandLine().orElseThrow().contains(".jar worker"))
        .findFirst()
        .orElseThrow();
  }

  /** Sends the events of a minute, and then an event that closes its window. */
  private static void sendWindow(EscrowClient client, int minute, int events) {
    for (int first = 0; first < events; first += 1_000) {
      client
          .sendEach(
              IntStream.range(first, Math.min(events, first + 1_000))
                  .mapToObj(it -> sale(it % KEYS, minute))
                  .toList())
          .forEach(CompletableFuture::join);
    }
    client.send(sale(-1, minute + 1));
  }

  private static Outgoing sale(int shop, int minute) {
    return Outgoing.to(
        "sales",
        "{\"shop\":%1$s,\"n\":%1$s,\"ts\":\"2024-01-01T00:0%2$s:30Z\",\"note\":\"%3$s\"}"
            .formatted(shop, minute, "x".repeat(300)));
  }

  private static void awaitTotals(SqlTestServer server, List<Integer> eventsPerShop) {
    IntStream.range(0, JobAdmin.MAX_JOBS)
        .forEach(job ->
            server.awaitBodies(
                "totals" + job,
                eventsPerShop.stream()
                    .map(count -> "{'shop':%s,'total':%s}".formatted(job, job * count))
                    .toArray(String[]::new)));
  }
}
