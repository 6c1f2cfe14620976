package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.spi.storage.QueueId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The history and the topic list through the command line, across a clean stop. */
@Tag("campaign")
final class HistoryIT {

  @TempDir private Path data;

  @Test
  void theHistorySurvivesAStop() throws Exception {
    try (RunningServer server = start()) {
      mq("topic", "create", "empty");
      mq("topic", "create", "orders", "--queues", "1");
      mq("group", "create", "billing");
      server.node().services().offsets().commit("billing", new QueueId("orders", 0), 0);
      mq("message", "send", "orders", "hello");
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> {
            assertThat(server.get("/api/v1/history/groups/billing").body())
                .contains("\"in\":1,", "\"lag\":1,");
            assertThat(server.get("/api/v1/history/findings").body()).contains("billing");
          });
    }
    try (RunningServer _ = start()) {
      assertThat(mq("history", "topic", "orders", "--from", "1h")).containsPattern("(?m) 0 +1 *$");
      assertThat(mq("history", "group", "billing", "--step", "1m")).contains("PEAK LAG");
      assertThat(mq("history", "totals", "--json")).contains("acknowledgeP99Ms");
      assertThat(mq("history", "totals", "--to", "2d")).contains("No samples");
      assertThat(mq("history", "findings")).containsPattern("CONSUMERS_ABSENT +1 +billing");
      assertThat(mq("topic", "list", "--sort", "size"))
          .containsPattern("(?s)orders.* [1-9]\\d+ B.*empty")
          .doesNotContain("%RETRY%");
      assertThat(mq("topic", "list", "--system")).contains("%RETRY%billing");

      assertThat(run("history", "topic", "odrers").err()).contains("does not exist");
      assertThat(run("history", "totals", "--step", "7m").err()).contains("no step of 7 minutes");
      assertThat(run("history", "totals", "--from", "1h", "--to", "2h").err())
          .contains("is not before");
    }
  }

  private RunningServer start() {
    return RunningServer.start(
        data, "--escrowmq.storage.type=rocksdb", "--escrowmq.history.sample-interval=1s");
  }

  private String mq(String... words) {
    CliRun run = run(words);
    assertThat(run.code()).as(run.err()).isZero();
    return run.out();
  }

  private CliRun run(String... words) {
    return CliRun.of(
        Stream.concat(Stream.of(words), Stream.of("--data=" + data)).toArray(String[]::new));
  }
}
