package io.escrowmq.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.Cli;
import io.escrowmq.dev.rocketmq.DevRocketMq;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Moves a consumer group and then a producer from RocketMQ under load, with a kill of the new
 * server.
 */
@Tag("campaign")
@SuppressWarnings("deprecation") // only the pull consumer commits a chosen offset
final class FollowingMigrationIT {

  private static final String TOPIC = "orders";
  private static final String GROUP = "warehouse";
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir Path folder;
  private final List<String> sent = new CopyOnWriteArrayList<>();
  private final List<String> consumedBeforeTheMove = new ArrayList<>();
  private final AtomicReference<DefaultMQProducer> producer = new AtomicReference<>();

  @ParameterizedTest
  @EnumSource
  void nothingIsLostOrRepeated(DevRocketMq.Release release) throws Exception {
    Path data = folder.resolve("new");
    try (OldCluster old =
            new OldCluster(
                DevRocketMq.start(
                    release,
                    folder.resolve("old"),
                    List.of("broker-a", "broker-b"),
                    Map.of(),
                    Map.of()),
                2,
                null,
                false);
        OldCluster.Member member = old.member(GROUP)) {
      old.createTopic(TOPIC, 2);
      old.createTopic("%RETRY%" + GROUP, 1);
      producer.set(old.producer());
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(this::sendUntilStopped, Thread::startVirtualThread);
      awaitMoreSends();
      Run run = Run.migrate("--from", old.nameServer(), "--to", "commitlog:" + data, "--follow");
      assertThat(run.out()).as(run.err()).contains("kind=rocketmq");
      assertThat(Run.migrate("--from", old.nameServer(), "--to", "commitlog:" + data).err())
          .contains("--follow");
      try (NewServer server =
          new NewServer(
              data,
              "commitlog",
              "--escrowmq.link.old.kind=rocketmq",
              "--escrowmq.link.old.servers=" + old.nameServer())) {
        awaitMoreSends();
        server.process().kill();
        server.process().restart();
        consumeAndCommit(old, member, server);
        List<MessageExt> consumed = server.consume(GROUP, TOPIC);
        moveProducer(server, load);
        leaveLateMessages(old, member);

        List<String> expected = new ArrayList<>(sent);
        consumedBeforeTheMove.forEach(expected::remove);
        await()
            .atMost(TIMEOUT)
            .until(() -> new HashSet<>(NewServer.bodies(consumed)).containsAll(expected));
        assertThat(NewServer.bodies(consumed)).isEqualTo(expected.stream().sorted().toList());
        assertThat(server.process().get("/api/v1/links/old"))
            .contains("\"connected\":true", "\"problems\":[]");
        System.out.printf(
            "%s: %s sent, %s consumed in RocketMQ, %s here%n",
            release, sent.size(), consumedBeforeTheMove.size(), consumed.size());
      }
    } finally {
      producer.set(null);
    }
  }

  private void sendUntilStopped() {
    for (DefaultMQProducer current = producer.get(); current != null; current = producer.get()) {
      String body = "order-" + sent.size();
      try {
        current.send(OldCluster.message(TOPIC, body));
      } catch (Exception e) {
        throw new IllegalStateException("a send failed", e);
      }
      sent.add(body);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
  }

  private void awaitMoreSends() {
    int goal = sent.size() + 50;
    await().atMost(TIMEOUT).until(() -> sent.size() >= goal);
  }

  private void consumeAndCommit(OldCluster old, OldCluster.Member member, NewServer server)
      throws Exception {
    List<MessageQueue> queues = old.queues(TOPIC);
    for (MessageQueue queue : queues) {
      long end = member.end(queue);
      for (long offset = 0; offset < end; offset++) {
        consumedBeforeTheMove.add(new String(member.pull(queue, offset).getBody(), UTF_8));
      }
      member.commit(queue, end);
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(server.process().get("/api/v1/groups/" + GROUP))
                  .containsPattern(
                      "\"queue\":" + queues.indexOf(queue) + ",[^}]*\"committed\":" + end + "\\b"));
    }
  }

  private void moveProducer(NewServer server, CompletableFuture<Void> load) throws Exception {
    assertThat(server.process().get("/api/v1/topics/" + TOPIC)).contains("\"writable\":false");
    StringWriter out = new StringWriter();
    assertThat(
            Cli.run(
                new Cli(),
                new PrintWriter(out),
                new PrintWriter(out),
                "link",
                "release",
                TOPIC,
                "--server",
                server.process().http()))
        .as("%s", out)
        .isZero();
    DefaultMQProducer moved = new DefaultMQProducer("moved");
    moved.setNamesrvAddr(server.nameServer());
    moved.setSendMsgTimeout((int) TIMEOUT.toMillis());
    moved.start();
    try {
      producer.set(moved);
      awaitMoreSends();
      producer.set(null);
      load.join();
    } finally {
      moved.shutdown();
    }
  }

  private void leaveLateMessages(OldCluster old, OldCluster.Member member) throws Exception {
    Message delayed = OldCluster.message(TOPIC, "delayed");
    delayed.setDelayTimeLevel(1);
    old.producer().send(delayed);
    old.transaction(TOPIC, "rolled back", LocalTransactionState.ROLLBACK_MESSAGE);
    old.transaction(TOPIC, "committed", LocalTransactionState.COMMIT_MESSAGE);
    MessageQueue last = old.queues(TOPIC).getLast();
    MessageExt failed = member.pull(last, 0);
    member.consumer().sendMessageBack(failed, 1, last.getBrokerName());
    sent.addAll(List.of("delayed", "committed", new String(failed.getBody(), UTF_8)));
  }
}
