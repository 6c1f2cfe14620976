package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.Cli;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The archive as an operator uses it: a backlog, an outage, a lost machine, and a drop. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class ArchiveIT {

  private static final int MESSAGES = 600;
  private static final QueueId QUEUE = new QueueId("payments", 0);
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir private Path directory;

  @Test
  void aLostMachineIsRestoredFromTheBucket() throws Exception {
    assertThat(offline("archive", "check")).startsWith("0").contains("can hold the archive");
    try (RunningServer server = start("lost")) {
      fill(server);
      archivedMessagesKeepTheirInboxRows(server.node().broker().offsets());
      assertThat(mq(server, "archive verify")).startsWith("0").contains("damaged or missing: 0");
      assertThat(mq(server, "backup --to-archive --to nightly"))
          .startsWith("0")
          .contains("nightly in the archive");
    }
    assertThat(offline("archive", "find", "payments", "--key", "t-7"))
        .startsWith("0")
        .contains("\"offset\":7,", "messages: 1\n");
    assertThat(offline("archive", "export", "payments", "--to", "2001-01-01"))
        .contains("messages: 0");
    assertThat(offline("archive", "export", "mistyped")).startsWith("3");
    assertThat(offline("archive", "find", "payments", "--key", Character.toString(0xFFFD)))
        .contains("LC_ALL");
    aCopyDeletesATopicButNoObject();
    assertThat(offline("archive", "backups")).contains("nightly");
    assertThat(
            offline("restore", "--from-archive", "--to", "commitlog:" + directory.resolve("new")))
        .startsWith("0");

    try (RunningServer server = start("new")) {
      assertThat(server.get("/api/v1/overview").body())
          .contains("ARCHIVE_NOT_TAKEN")
          .doesNotContain("STORE_FAILING");
      destructiveRequestsAreRefused(server);
      assertThat(mq(server, "backup --to-archive")).contains("archive take");
      assertThat(mq(server, "archive take --yes")).startsWith("0");
      monitoringSurvivesAnOutage(server);
      await()
          .atMost(TIMEOUT)
          .ignoreExceptionsInstanceOf(BrokerException.class)
          .untilAsserted(() -> assertAllReadable(server));
      assertThat(mq(server, "message get --topic payments --key t-7"))
          .startsWith("0")
          .contains("offset 7");
      assertThat(mq(server, "archive drop payments"))
          .startsWith("1")
          .containsPattern("Drop the [1-9]\\d* archived messages of payments");
      assertThat(server.request("DELETE", "/api/v1/archive/topics/payments", "").body())
          .contains("CONFIRMATION_REQUIRED");
      assertThat(mq(server, "archive drop payments --yes")).startsWith("0");
      assertThat(server.node().broker().offsets().bounds(QUEUE).min()).isPositive();
      assertThat(mq(server, "archive drop other --yes")).startsWith("0");
      assertThat(server.get("/api/v1/topics/other").body()).contains("\"maxAge\":\"3d\"");
      assertThat(server.get("/api/v1/audit").body()).contains("archive.take", "archive.drop");
    }
  }

  @Test
  @Tag("campaign")
  void everyShardOfARestoredMemberIsTakenOver() throws Exception {
    String member;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      member = "127.0.0.1:" + socket.getLocalPort();
    }
    String[] settings = {
      "--escrowmq.storage.type=raft",
      "--escrowmq.storage.raft.members=" + member,
      "--escrowmq.cluster.shards=2",
      "--escrowmq.archive.url=file:" + directory.resolve("bucket"),
      "--escrowmq.archive.max-wait=1s"
    };
    try (RunningServer server = RunningServer.start(directory.resolve("lost"), settings)) {
      awaitStatus(server, "(?s)escrowmq-0: .*escrowmq-1: ");
      assertThat(mq(server, "topic create payments")).startsWith("0");
      assertThat(mq(server, "message send payments first --broker escrowmq-1")).startsWith("0");
      awaitStatus(server, "payments .escrowmq-1. +1 ");
      assertThat(mq(server, "backup --to-archive")).startsWith("0");
    }
    assertThat(offline("restore", "--from-archive", "--to", "raft:" + directory.resolve("new")))
        .startsWith("0");
    try (RunningServer server = RunningServer.start(directory.resolve("new"), settings)) {
      awaitStatus(server, "(?s)NOT_TAKEN.*NOT_TAKEN");
      assertThat(mq(server, "archive take --yes")).startsWith("0");
      assertThat(mq(server, "message send payments second --broker escrowmq-1")).startsWith("0");
      awaitStatus(server, "(?s)^0.*payments .escrowmq-1. +2 ");
      assertThat(mq(server, "archive verify")).startsWith("0").contains("objects: 2,");
      assertThat(mq(server, "archive drop payments --yes")).startsWith("0");
    }
  }

  private static void archivedMessagesKeepTheirInboxRows(OffsetServices offsets) {
    long storedMs = offsets.look(QUEUE, 0, 1).getFirst().storeTimeMs();
    Duration age = Duration.ofMillis(System.currentTimeMillis() - storedMs);

    assertThat(offsets.offsetAt(QUEUE, OffsetServices.OLDEST_LOCAL, false)).isPositive();
    assertThat(offsets.oldestDeliverableAge("billing", Set.of(QUEUE.topic())))
        .isBetween(age, age.plus(TIMEOUT));
  }

  private void aCopyDeletesATopicButNoObject() throws Exception {
    assertThat(
            run(
                "storage",
                "copy",
                "--from",
                "commitlog:" + directory.resolve("lost"),
                "--to",
                "commitlog:" + directory.resolve("copy")))
        .startsWith("0");
    try (RunningServer server = start("copy")) {
      assertThat(mq(server, "archive status")).contains("NOT_TAKEN");
      assertThat(mq(server, "topic delete payments --yes")).startsWith("0");
      assertThat(mq(server, "topic create payments --queues 1")).startsWith("0");
      assertThat(server.node().broker().offsets().bounds(QUEUE).size()).isZero();
    }
    Path file = directory.resolve("export.jsonl");
    assertThat(offline("archive", "export", "payments", "--output=" + file))
        .contains("messages: " + MESSAGES);
    assertThat(file).content().hasLineCount(MESSAGES);
    assertThat(OwnerOnlyPermissions.permissionsOfOthers(file)).isEmpty();
  }

  private static void destructiveRequestsAreRefused(RunningServer server) throws Exception {
    assertThat(server.request("POST", "/api/v1/archive/take?preview=true", "").statusCode())
        .isEqualTo(400);
    assertThat(
            server
                .request("DELETE", "/api/v1/archive/topics/payments?preview=true", "")
                .statusCode())
        .isEqualTo(400);

    assertThat(
            server
                .request("DELETE", "/api/v1/archive/topics/payments/unknown-objects", "")
                .statusCode())
        .isEqualTo(409);
    assertThat(mq(server, "topic update payments --compact --yes"))
        .contains("cannot become compacted", "archive drop payments");
  }

  private static void awaitStatus(RunningServer server, String pattern) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> assertThat(mq(server, "archive status")).containsPattern(pattern));
  }

  private static void assertAllReadable(RunningServer server) {
    for (int offset = 0; offset < MESSAGES; offset++) {
      assertThat(server.node().broker().offsets().look(QUEUE, offset, 1).getFirst().keys())
          .containsExactly("t-" + offset);
    }
  }

  private void fill(RunningServer server) throws Exception {
    Path file =
        Files.write(
            directory.resolve("payments.jsonl"),
            IntStream.range(0, MESSAGES)
                .mapToObj(i ->
                    "{\"key\":\"t-%s\",\"body\":\"body-%s-%s\"}".formatted(i, i, "x".repeat(2000)))
                .toList());
    assertThat(mq(server, "topic create payments --queues 1 --retention 2557d")).startsWith("0");
    assertThat(mq(server, "topic create other")).startsWith("0");
    assertThat(server.get("/api/v1/topics/other").body()).contains("\"maxAge\":\"90d\"");
    assertThat(mq(server, "group create billing")).startsWith("0");
    deadLetter(server);
    assertThat(DevicesIT.mq(server, "message", "send", "payments", "--file", file.toString()))
        .startsWith("0");
    assertThat(DevicesIT.mq(server, "message", "send", "other", "--file", file.toString()))
        .startsWith("0");
    OffsetServices offsets = server.node().broker().offsets();
    offsets.commit("billing", QUEUE, 1);
    await()
        .atMost(TIMEOUT)
        .until(() -> offsets.offsetAt(QUEUE, OffsetServices.OLDEST_LOCAL, false) > 0);
    awaitStatus(server, "payments +600 .* 2557d");
    assertThat(server.get("/api/v1/messages/mails/0/0/life").body()).contains("\"state\":\"DEAD\"");
    assertThat(offsets.bounds(QUEUE)).isEqualTo(new QueueBounds(0, MESSAGES));
    assertThat(server.node().statistics()).containsEntry("broker-block-messages", 0L);
    assertThat(offsets.offsetAt(QUEUE, OffsetServices.OLDEST_LOCAL, false)).isPositive();
    assertThat(server.get("/api/v1/messages?topic=payments&key=t-0&archive=false").body())
        .contains("\"messages\":[]");
  }

  /** Stores a dead letter, which is archived with the first payments. */
  private static void deadLetter(RunningServer server) {
    BrokerServices broker = server.node().broker();
    broker.topics().createOrUpdate(TopicConfig.of("mails", 1));
    broker.operations().groups().createOrUpdate(GroupConfig.of("mailer", 0));
    long position = SampleSend.send(broker, "mails", "k", "m").join().positions().getFirst();
    broker
        .sending()
        .sendBack(new SendBackRequest("mailer", position, "", -1, OptionalInt.empty()))
        .toCompletableFuture()
        .join();
    broker.offsets().commit("mailer", new QueueId("mails", 0), 1);
  }

  private void monitoringSurvivesAnOutage(RunningServer server) throws Exception {
    // With no upload in flight, nothing creates the directory again.
    await()
        .atMost(TIMEOUT)
        .until(() ->
            server
                .json("/api/v1/archive/topics")
                .path("topics")
                .valueStream()
                .allMatch(it -> it.path("pendingMessages").asLong() == 0));
    Path away = Files.move(directory.resolve("bucket"), directory.resolve("away"));
    server.node().broker().offsets().commit("billing", QUEUE, 400);
    assertThat(mq(server, "backup --to-archive")).contains("is not this store's archive");
    Files.move(away, directory.resolve("bucket"));
    Files.move(directory.resolve("bucket/messages"), away);
    assertThat(mq(server, "archive verify payments")).startsWith("1").contains("is missing");

    assertThat(server.get("/api/v1/overview").body())
        .contains("ARCHIVE_DAMAGED")
        .doesNotContain("MESSAGES_LOST");
    assertThat(server.json("/api/v1/dead-letters").at("/groups/0/messages").asLong()).isEqualTo(1);
    assertThat(server.get("/api/v1/groups/billing").body()).containsPattern("\"lagMs\":[1-9]");
    assertThat(server.get("/actuator/prometheus").body())
        .contains("# HELP escrowmq_storage_archive_damaged Above 0");
    Files.move(away, directory.resolve("bucket/messages"));
  }

  private RunningServer start(String name) {
    return RunningServer.start(
        directory.resolve(name),
        "--escrowmq.storage.type=commitlog",
        "--escrowmq.storage.commitlog.segment-bytes=256KB",
        "--escrowmq.storage.commitlog.retention-interval-ms=200",
        "--escrowmq.storage.retention.max-bytes=1MB",
        "--escrowmq.archive.url=file:" + directory.resolve("bucket"),
        "--escrowmq.archive.object-size=64KB",
        "--escrowmq.archive.max-wait=1s");
  }

  private static String mq(RunningServer server, String command) {
    return DevicesIT.mq(server, command.split(" ", -1));
  }

  /** Runs a command with a settings file and no server, and returns its exit code and output. */
  private String offline(String... words) throws IOException {
    Path settings =
        Files.writeString(
            directory.resolve("server.properties"),
            "escrowmq.archive.url=file:" + directory.resolve("bucket"));
    return run(
        Stream.concat(Stream.of(words), Stream.of("--config", settings.toString()))
            .toArray(String[]::new));
  }

  private static String run(String... words) {
    StringWriter out = new StringWriter();
    return Cli.run(new Cli(), new PrintWriter(out), new PrintWriter(out), words) + "\n" + out;
  }
}
