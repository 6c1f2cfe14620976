package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listener;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.node.backup.StoreAmendments;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.RandomBytesSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node's store is replaced by an older state, or becomes a copy. */
final class RestoredNodeIT {
  private static final String TOPIC = "payments";

  @TempDir Path directory;
  @AutoClose private final LinkedNodes nodes = new LinkedNodes();

  @Test
  void listenersThatReconnectAfterTheOffsetsWereReusedSkipNothing() throws IOException {
    nodes.start(settings("live"), TOPIC).close();
    backUp();
    EscrowNode live = nodes.start(settings("live"));
    Set<String> credited = ConcurrentHashMap.newKeySet();
    Set<String> shown = ConcurrentHashMap.newKeySet();
    try (EscrowClient client = clientOf(live)) {
      client.listen(Listening.to(TOPIC, "credit").byQueue(), it -> credited.add(it.text()));
      client.listen(Listening.to(TOPIC, "display").broadcast(), it -> shown.add(it.text()));
      await()
          .atMost(LinkedNodes.TIMEOUT)
          .until(() -> {
            send(live, "lost", 1);
            return !credited.isEmpty() && !shown.isEmpty();
          });

      EscrowNode hidden = nodes.start(settings("backup"));
      List<String> fresh =
          send(hidden, "new", live.broker().statistics().get("sent-messages-total") + 1);
      hidden.close();
      NodeSettings samePorts = live.boundPorts().applyTo(settings("backup"));
      live.close();
      EscrowNode restored = nodes.start(samePorts);

      await()
          .atMost(LinkedNodes.TIMEOUT)
          .until(() -> credited.containsAll(fresh) && shown.containsAll(fresh));
      assertThat(BrokerAdmin.of(restored.broker()).recovery().list()).hasSize(1);
    }
  }

  @Test
  @Tag("campaign")
  void runningListenersRepeatTheRetriesAndDeadLettersThatARestoreLost() throws IOException {
    EscrowNode first = nodes.start(settings("live"), TOPIC);
    List<String> backlog = send(first, "payment", 200);
    List<String> failing = backlog.stream().filter(it -> it.endsWith("7")).toList();
    first.close();
    backUp();
    EscrowNode live = nodes.start(settings("live"));
    AtomicBoolean repaired = new AtomicBoolean();
    Set<String> credited = ConcurrentHashMap.newKeySet();
    Listener<Received> rejecting =
        it -> {
          if (failing.contains(it.text())) {
            throw new IllegalStateException("rejected");
          }
        };
    try (EscrowClient client = clientOf(live)) {
      client.listen(Listening.to(TOPIC, "unordered").byQueue().attempts(1), rejecting);
      client.listen(Listening.to(TOPIC, "ordered").byQueue().ordered().attempts(1), rejecting);
      client.listen(
          Listening.to(TOPIC, "credit").byQueue().retryAfter(Duration.ofHours(1)),
          it -> {
            if (!repaired.get()) {
              rejecting.handle(it);
            }
            credited.add(it.text());
          });
      awaitCommits(live, backlog.size());
      assertThat(credited).hasSize(backlog.size() - failing.size());

      NodeSettings samePorts = live.boundPorts().applyTo(settings("backup"));
      live.close();
      repaired.set(true);
      EscrowNode restored = nodes.start(samePorts);

      awaitCommits(restored, backlog.size());
      assertThat(credited).containsExactlyInAnyOrderElementsOf(backlog);
      assertThat(deadLetters(restored, "unordered")).containsExactlyInAnyOrderElementsOf(failing);
      assertThat(deadLetters(restored, "ordered")).isEqualTo(failing);
    }
  }

  private static void awaitCommits(EscrowNode node, long offset) {
    for (String group : List.of("credit", "unordered", "ordered")) {
      await()
          .atMost(LinkedNodes.TIMEOUT)
          .untilAsserted(() ->
              assertThat(node.broker().offsets().committed(group, new QueueId(TOPIC, 0), false))
                  .hasValue(offset));
    }
  }

  @Test
  void aCopyGetsNewIdsAndOpensNoLink() {
    NodeSettings settings = settings("copy");
    EscrowNode original = nodes.start(settings, TOPIC);
    List<String> ids = idsOf(original);
    NodeSettings linked =
        settings.withSite(LinkedNodes.site("shop", LinkedNodes.address(original), TOPIC, "", 0));
    original.close();

    List<String> announced = new ArrayList<>();
    OfflineStore.amend(
        new StorageCopy.StoreLocation(settings.storageType(), settings.storage(), "copy"),
        StorageContext.system(),
        it -> {
          var rows =
              StoreAmendments.newIds(it, false, RandomBytesSource.system(), TimeSource.system());
          announced.add(StoreAmendments.clusterIdAfter(it, rows));
          return rows;
        });

    assertThatThrownBy(() -> nodes.start(linked)).hasMessageContaining("this store is a copy");
    assertThat(idsOf(nodes.start(settings)))
        .doesNotContainAnyElementsOf(ids)
        .startsWith(announced.getFirst());
  }

  private void backUp() throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve("live"))) {
      for (Path file : files.toList()) {
        Files.copy(
            file, directory.resolve("backup").resolve(directory.resolve("live").relativize(file)));
      }
    }
  }

  private static List<String> deadLetters(EscrowNode node, String group) {
    String topic = "%DLQ%" + group;
    return node.broker().offsets().look(new QueueId(topic, 0), 0, 32).stream()
        .map(it -> StandardCharsets.UTF_8.decode(it.body()).toString())
        .toList();
  }

  private static List<String> idsOf(EscrowNode node) {
    try (EscrowClient client = clientOf(node)) {
      var identity = Wire.await(new Wire(client).storeIdentity()).orElseThrow();
      return List.of(identity.clusterId(), identity.shardId());
    }
  }

  private static List<String> send(EscrowNode node, String prefix, long count) {
    List<String> bodies = LongStream.range(0, count).mapToObj(it -> prefix + it).toList();
    bodies.forEach(it -> LinkedNodes.send(node, TOPIC, it.getBytes(StandardCharsets.UTF_8)).join());
    return bodies;
  }

  private static EscrowClient clientOf(EscrowNode node) {
    return EscrowClient.at(LinkedNodes.address(node)).timeout(LinkedNodes.TIMEOUT).start();
  }

  private NodeSettings settings(String name) {
    return LinkedNodes.settings(directory.resolve(name), LinkedNodes.SMALL_SEGMENTS);
  }
}
