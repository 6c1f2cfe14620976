package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.commandline.CliRun;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.spi.storage.QueueId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the commands that move a single server's data to a replicated store, back that store up,
 * and restore it. One member is enough for these tests.
 */
@Tag("campaign")
final class ReplicatedStoreServerIT {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path directory;
  private String member = "";

  @BeforeEach
  void findPort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      member = "127.0.0.1:" + socket.getLocalPort();
    }
  }

  private RunningServer startMember(Path data) {
    return RunningServer.start(
        data,
        "--escrowmq.storage.type=raft",
        "--escrowmq.storage.raft.members=" + member,
        "--escrowmq.cluster.shards=2");
  }

  private static MessageBroker firstShard(RunningServer server) {
    return broker(server, "escrowmq-0");
  }

  private static MessageBroker broker(RunningServer server, String name) {
    ClusterServer cluster = (ClusterServer) server.context().getBean(NodeLifecycle.class).require();
    return (MessageBroker)
        Awaitility.await()
            .atMost(AWAIT_TIMEOUT)
            .until(() -> cluster.localBroker(name), found -> found.isPresent())
            .orElseThrow();
  }

  private static void send(MessageBroker broker, String key) throws Exception {
    SampleSend.send(broker, QUEUE.topic(), key, "b")
        .get(AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private static CliRun run(String... command) {
    CliRun run = CliRun.of(command);
    assertThat(run.code()).as(run.err()).isZero();
    return run;
  }

  private static void transactionsAreDecidedWhereverTheyAre(
      MessageBroker first, MessageBroker second, String data) {
    String here = SampleSend.half(first, QUEUE.topic(), "transfer-1");
    String there = SampleSend.half(second, QUEUE.topic(), "transfer-2");
    assertThat(run("tx", "list", "--key=transfer-2", data).out()).contains(there);
    assertThat(run("tx", "show", there, data).out()).contains("half of transfer-2");
    CliRun preview = run("tx", "rollback", "--all", "--state=held", "--preview", data);
    assertThat(preview.out()).contains("would rollback 2 transactions");
    String[] both = {"tx", "rollback", there, here, "--reason=r", "--as=ann@desk", "--yes", data};
    assertThat(run(both).out()).contains("rollback: 2 transactions");
    assertThat(run("tx", "list", data).out()).doesNotContain(here, there);
  }

  @Test
  void dataGoesToServersThatReplicateIntoABackupAndBack() throws Exception {
    Path data = directory.resolve("data");
    try (RunningServer single = RunningServer.start(data, "--escrowmq.storage.type=commitlog")) {
      send(single.node().broker(), "alone");
    }
    CliRun copied = run("storage", "copy", "--from", "commitlog:" + data, "--to", "raft:" + data);
    assertThat(copied.out()).contains(" 1 messages ", "start this server on raft:" + data);

    try (RunningServer server = startMember(data)) {
      send(firstShard(server), "replicated");
      CliRun made = run("backup", "--to", "monday", "--verify", "--data=" + data);
      assertThat(made.out()).contains(" of the shards [0,1], verified, in ");
      send(firstShard(server), "later");

      // The single server's topics are only on the first broker, until an operator moves them to
      // others.
      MessageBroker second = broker(server, "escrowmq-1");
      assertThat(second.topics().configured(QUEUE.topic())).isEmpty();
      run("topic", "update", QUEUE.topic(), "--brokers=all", "--data=" + data);
      assertThat(second.topics().configured(QUEUE.topic())).isPresent();
      transactionsAreDecidedWhereverTheyAre(firstShard(server), second, "--data=" + data);
    }

    String backup = data + "-backups/monday";
    Path next = directory.resolve("next");
    CliRun restored = run("restore", "--from", backup, "--to", "raft:" + next);
    assertThat(restored.out()).contains("and start the other servers without data");
    try (RunningServer server = startMember(next)) {
      assertThat(firstShard(server).offsets().bounds(QUEUE).max()).isEqualTo(2);
      send(firstShard(server), "goes on");
    }

    String single = "commitlog:" + directory.resolve("single");
    CliRun unclear = CliRun.of("restore", "--from", backup, "--to", single);
    assertThat(unclear.code()).isEqualTo(4);
    assertThat(unclear.err()).contains("--from-shard");
    run("restore", "--from", backup, "--from-shard", "0", "--to", single);
    CliRun stopped =
        run(
            "storage",
            "copy",
            "--from",
            "raft:" + next,
            "--from-shard",
            "0",
            "--to",
            "rocksdb:" + next);
    assertThat(stopped.out()).contains(" 3 messages ");
  }
}
