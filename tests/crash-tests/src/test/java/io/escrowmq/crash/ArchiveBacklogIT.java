package io.escrowmq.crash;

import static io.escrowmq.crash.ArchivedLedger.BODY_BYTES;
import static io.escrowmq.crash.ArchivedLedger.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.SeaweedFsProcess;
import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * An unread backlog of ten times the local space passes through a server into SeaweedFS. {@code
 * -Descrowmq.megabytes=20000} sets its size.
 */
@Tag("campaign")
@Timeout(value = 3, unit = TimeUnit.HOURS)
final class ArchiveBacklogIT {
  private static final long BACKLOG_BYTES = Long.getLong("escrowmq.megabytes", 4000) << 20;
  private static final long KEPT_BYTES = BACKLOG_BYTES / 20;
  private static final int MESSAGES_PER_CALL = 4096;

  @TempDir Path directory;

  /** Needs root for the mount. */
  @Test
  void aBacklogPassesThroughASmallDiskAndSurvivesItsLoss() throws Exception {
    Path disk = Files.createDirectory(directory.resolve("disk"));
    Path data = disk.resolve("data");
    try (SeaweedFsProcess bucket = ArchivedLedger.startBucket(directory)) {
      DiskFullIT.run(
          "mount", "-t", "tmpfs", "-o", "size=" + BACKLOG_BYTES / 10, "tmpfs", disk.toString());
      try (ServerProcess server = start(data, bucket);
          ArchivedLedger ledger = new ArchivedLedger(server.nameServer(), server)) {
        try {
          long _ = fill(server, ledger, () -> RetentionServers.allocatedBytes(disk));
          mq("backup", "--to-archive", "--server", server.http());
        } finally {
          server.kill();
          Files.copy(server.log(), directory.resolve("lost.log"));
          DiskFullIT.run("umount", "-l", disk.toString());
        }
        assertThat(disk).isEmptyDirectory();

        long startNanos = System.nanoTime();
        Path settings =
            Files.write(
                directory.resolve("restore.properties"),
                bucket.archiveSettings(bucket.address()).stream()
                    .map(it -> it.substring(2))
                    .toList());
        mq(
            "restore",
            "--from-archive",
            "--config",
            settings.toString(),
            "--to",
            "commitlog:" + data);
        server.restart();
        mq("archive", "take", "--yes", "--server", server.http());
        ledger.send(1);
        report("restored and serving", startNanos);
        verify(ledger);
      }
    }
  }

  @Test
  void aBacklogKeepsPostgresSmall() throws Exception {
    try (SeaweedFsProcess bucket = ArchivedLedger.startBucket(directory);
        DevPostgres database = DevPostgres.start();
        ServerProcess server =
            start(
                directory.resolve("data"),
                bucket,
                "--escrowmq.storage.type=jdbc",
                "--escrowmq.storage.jdbc.url=" + database.url("retention"));
        ArchivedLedger ledger = new ArchivedLedger(server.nameServer(), server)) {
      assertThat(fill(server, ledger, () -> RetentionServers.databaseBytes(database)))
          .isLessThan(3 * KEPT_BYTES);
      verify(ledger);
    }
  }

  /** Sends no faster than the server uploads, and returns the peak local disk use in bytes. */
  private static long fill(ServerProcess server, ArchivedLedger ledger, Callable<Long> localBytes)
      throws Exception {
    long startNanos = System.nanoTime();
    long peakBytes = 0;
    while (ledger.sent() * BODY_BYTES < BACKLOG_BYTES) {
      ledger.send(MESSAGES_PER_CALL);
      peakBytes = Math.max(peakBytes, localBytes.call());
      await("uploads")
          .atMost(TIMEOUT)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(300))
          .untilAsserted(() ->
              assertThat(ArchivedLedger.pendingMessages(server) * BODY_BYTES)
                  .isLessThan(KEPT_BYTES));
      if (ledger.sent() * BODY_BYTES % (1 << 30) == 0
          || ledger.sent() * BODY_BYTES >= BACKLOG_BYTES) {
        report(
            "%d MiB sent, at most %d MiB local"
                .formatted((ledger.sent() * BODY_BYTES) >> 20, peakBytes >> 20),
            startNanos);
      }
    }
    return peakBytes;
  }

  private static void verify(ArchivedLedger ledger) {
    long startNanos = System.nanoTime();
    ledger.verify();
    report(ledger.sent() + " messages read back", startNanos);
  }

  private static ServerProcess start(Path data, SeaweedFsProcess bucket, String... more) {
    List<String> settings = new ArrayList<>(bucket.archiveSettings(bucket.address()));
    settings.add("--escrowmq.storage.retention.max-bytes=" + KEPT_BYTES + "B");
    settings.addAll(List.of(more));
    return ServerProcess.start(
        ServerProcess.jar(), data, List.of("-Xmx1g", "-XX:+UseSerialGC"), settings);
  }

  private static void mq(String... words) {
    System.out.println(ServerCommand.run(ServerProcess.jar(), words));
  }

  private static void report(String event, long startNanos) {
    System.out.printf(
        "archive: %s after %d s%n",
        event, Duration.ofNanos(System.nanoTime() - startNanos).toSeconds());
  }
}
