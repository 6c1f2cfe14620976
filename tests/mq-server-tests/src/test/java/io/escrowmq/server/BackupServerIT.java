package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.storage.QueueId;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the commands that back up a running server and restore the backup. */
final class BackupServerIT {

  private static final QueueId QUEUE = new QueueId("orders", 0);

  @TempDir private Path directory;

  @Test
  void aServerIsBackedUpAndAnotherOneGoesOnFromThere() throws Exception {
    Path data = directory.resolve("data");
    String there = "--data=" + data;
    try (RunningServer server = start(data)) {
      send(server, "before");
      assertThat(claimOutbox(server, 5)).isEqualTo(5);
      CliRun made = CliRun.of("backup", "--to", "monday", "--verify", there);
      assertThat(made.code()).as(made.err()).isZero();
      assertThat(made.out())
          .startsWith(data + "-backups/monday")
          .contains(", verified, in ", "everything acknowledged before 20");
      send(server, "after");
      assertThat(server.json("/api/v1/audit?action=backup.finish").toString())
          .contains("monday", "takenAtMs");

      CliRun again = CliRun.of("backup", "--to", "monday", there);
      assertThat(again.code()).isEqualTo(4);
      assertThat(again.err()).contains("monday already exists");
      CliRun outside = CliRun.of("backup", "--to", directory.resolve("x").toString(), there);
      assertThat(outside.code()).isEqualTo(2);
      assertThat(outside.err())
          .contains("a backup must be written to its own folder", "escrowmq.backup.dir");
      CliRun running = restore("commitlog:" + data);
      assertThat(running.code()).isEqualTo(4);
      assertThat(running.err()).contains("is not empty", "Stop its server");

      HttpResponse<String> begun = server.request("POST", "/api/v1/backups", "");
      assertThat(begun.statusCode()).isEqualTo(202);
      JsonNode answer = new JsonMapper().readTree(begun.body());
      assertThat(answer.path("id").asString()).matches("20\\d\\d-\\d\\d-\\d\\d-\\d{6}");
      assertThat(answer.path("state").asString()).isEqualTo("RUNNING");
      assertThat(server.json("/api/v1/backups/monday").path("state").asString())
          .isEqualTo("FINISHED");
      assertThat(server.json("/api/v1/backups/none").path("code").asString())
          .isEqualTo("BACKUP_NOT_FOUND");
    }
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(data)))
        .isEqualTo("rwx------");

    Path next = directory.resolve("next");
    CliRun restored = restore("commitlog:" + next);
    assertThat(restored.code()).as(restored.err()).isZero();
    assertThat(restored.out())
        .contains("restored and read back: ", "start the server on commitlog:" + next);
    try (RunningServer server = start(next)) {
      assertThat(server.node().broker().offsets().bounds(QUEUE).max()).isEqualTo(1);
      assertThat(claimOutbox(server, 4)).isEqualTo(5);
      send(server, "goes on");
    }
    assertThat(CliRun.of("restore", "--from", "x", "--to", ":").code()).isEqualTo(2);
    assertThat(CliRun.of("restore", "--from", "x", "--to", "rocksdb:" + directory).code())
        .isEqualTo(3);
  }

  private CliRun restore(String to) {
    Path backup = directory.resolve("data-backups").resolve("monday");
    return CliRun.of("restore", "--from", backup.toString(), "--to", to);
  }

  /** Returns the broker's epoch after the claim. */
  private static long claimOutbox(RunningServer server, long epoch) {
    OutboxLease lease = new OutboxLease("bank", epoch, "relay");
    return server.node().broker().outboxes().claim(lease).toCompletableFuture().join().epoch();
  }

  private static RunningServer start(Path data) {
    return RunningServer.start(data, "--escrowmq.storage.type=commitlog");
  }

  private static void send(RunningServer server, String key) throws Exception {
    SampleSend.send(server.node().broker(), QUEUE.topic(), key, "b").get(60, TimeUnit.SECONDS);
  }
}
