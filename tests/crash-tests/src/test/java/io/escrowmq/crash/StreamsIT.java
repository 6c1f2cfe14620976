package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.OnPoison;
import io.escrowmq.streams.StreamMessage;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.StreamsException;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.Task;
import io.escrowmq.streams.Topology;
import io.escrowmq.streams.Window;
import io.escrowmq.streams.Windows;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code escrowmq-streams} against a real server. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StreamsIT {
  private static final Format<String> TEXT = Format.text();
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(2);

  private ServerProcess server;
  private EscrowClient client;

  @BeforeAll
  void start(@TempDir Path directory) {
    // The server has two broker names, as after a migration. An instance must detect that they are
    // one broker.
    server =
        ServerProcess.startQuickly(
            ServerProcess.jar(),
            directory.resolve("data"),
            List.of("--escrowmq.cluster.more-broker-names=second"));
    client = EscrowClient.at(server.nameServer()).timeout(AWAIT_TIMEOUT).start();
  }

  @AfterAll
  void stop() {
    client.close();
    server.stop();
    server.close();
  }

  private static void eventually(ThrowingRunnable holds) {
    Awaitility.await()
        .atMost(AWAIT_TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .untilAsserted(holds);
  }

  private void send(String topic, int events) {
    client
        .sendEach(
            IntStream.range(0, events).mapToObj(it -> Outgoing.to(topic, "k" + it % 50)).toList())
        .forEach(CompletableFuture::join);
  }

  @Test
  void instancesShareTheWorkAndGoOnAfterTheServerWasAway() {
    Topology topology = Topology.of("counting");
    Table<String, Long> counts =
        topology.stream("clicks", TEXT).keyBy("by-page", it -> it, TEXT).count("counts");
    Set<String> results = ConcurrentHashMap.newKeySet();
    AtomicInteger heard = new AtomicInteger();
    counts.changes((page, count) -> page + " " + count, TEXT).to("counted");
    Streams.Builder settings = Streams.connect(server.nameServer());
    try (Streams first = settings.start(topology)) {
      send("clicks", 500);
      try (Streams second = settings.memory(0).start(topology)) {
        eventually(() ->
            assertThat(List.of(first, second))
                .allSatisfy(it ->
                    assertThat(it.tasks())
                        .filteredOn(task -> task.name().startsWith("@"))
                        .hasSize(16)));
        send("clicks", 500);
        eventually(() -> assertThat(second.get(counts, "k7")).contains(20L));
      }
      server.stop();
      server.restart();
      send("clicks", 500);
      try (Subscription _ =
          client.listen(
              Listening.to("counted", "audit").byQueue(),
              it -> {
                heard.incrementAndGet();
                results.add(it.text());
              })) {
        eventually(() -> assertThat(results).hasSize(1_500));
      }
      assertThat(heard).hasValue(1_500);
      assertThat(first.scan(counts, 100))
          .hasSize(50)
          .allSatisfy((_, count) -> assertThat(count).isEqualTo(30));
    }
    Topology changed = Topology.of("counting");
    changed.stream("clicks", TEXT).keyBy("by-page", it -> it, TEXT).sum("counts", String::length);
    assertThatThrownBy(() -> settings.start(changed))
        .isInstanceOf(StreamsException.class)
        .hasMessageContainingAll(
            "has stored state for 'count by by-page'", "Give the step a new name");
  }

  @Test
  void theResultsOfOneCommitKeepTheirOrderAndHaveIdsWhetherOrNotTheyFitARecordBatch() {
    List<StreamMessage<String>> expected =
        IntStream.range(0, 700)
            .mapToObj(it ->
                StreamMessage.of(it + (it % 300 == 7 ? "x".repeat(70_000) : ""))
                    .withOrderingKey("key")
                    .withProperty("part", "" + it / 10))
            .toList();
    Topology topology = Topology.of("splitting");
    topology.stream("wholes", TEXT).flatMap(_ -> expected, Format.message(TEXT)).to("parts");
    client.send(Outgoing.to("wholes", "one"));
    List<Received> parts = new CopyOnWriteArrayList<>();
    try (Streams _ = Streams.over(client).start(topology);
        Subscription _ =
            client.listen(
                Listening.to("parts", "part-audit").byQueue().ordered().concurrency(1),
                parts::add)) {
      eventually(() -> assertThat(parts).hasSameSizeAs(expected));
    }
    assertThat(parts).extracting(Received::id).doesNotHaveDuplicates();
    assertThat(parts)
        .extracting(it ->
            StreamMessage.of(it.text())
                .withOrderingKey(it.orderingKey().orElseThrow())
                .withProperty("part", it.property("part").orElseThrow()))
        .isEqualTo(expected);
  }

  private static Table<Window<String>, Long> readingsByTag(Topology topology, Duration grace) {
    var readings = topology.stream("readings", Format.message(TEXT));
    readings.map(it -> it.withTag(it.tag() + "/copy"), Format.message(TEXT)).to("copies");
    return readings
        .keyBy("by-tag", StreamMessage::tag, TEXT)
        .window(Windows.session(Duration.ofHours(1)).grace(grace))
        .count("sessions");
  }

  @Test
  void metadataPassesThroughAndAReaderSeesWindowsSurviveAChangedGrace() {
    Topology queried = Topology.of("sensors");
    Table<Window<String>, Long> sessions = readingsByTag(queried, Duration.ZERO);
    Set<Received> copies = ConcurrentHashMap.newKeySet();
    try (Streams reader = Streams.over(client).reader(queried)) {
      for (long version = 1; version <= 2; version++) {
        Topology topology = Topology.of("sensors");
        readingsByTag(topology, Duration.ofMinutes(version));
        long sent = version;
        client.send(
            Outgoing.to("readings", "21").tag("7/temp").key("a").key("b").property("unit", "C"));
        try (Streams _ = Streams.over(client).start(topology)) {
          eventually(() ->
              assertThat(reader.windows(sessions, "7/temp", Instant.EPOCH, Instant.MAX).values())
                  .containsExactly(sent));
        }
      }
      assertThat(reader.scan(sessions, 10)).hasSize(1);
    }
    try (Subscription _ =
        client.listen(Listening.to("copies", "copy-audit").byQueue(), copies::add)) {
      eventually(() -> assertThat(copies).hasSize(2));
    }
    assertThat(copies)
        .allSatisfy(it -> {
          assertThat(it.tag()).contains("7/temp/copy");
          assertThat(it.keys()).containsExactly("a", "b");
          assertThat(it.properties()).isEqualTo(Map.of("unit", "C"));
        });
  }

  @Test
  void deadLettersOfQueuesAndOfPartitionsCountWhenTheyAreSentAgain() {
    Set<String> broken = ConcurrentHashMap.newKeySet();
    broken.addAll(List.of("1", "20"));
    Topology topology = Topology.of("summing");
    Table<String, Long> sums =
        topology.stream("amounts", TEXT)
            .map(it -> broken.contains(it) ? null : it + "0", TEXT)
            .keyBy("all", _ -> "total", TEXT)
            .sum("sums", it -> Long.parseLong(broken.contains(it) ? "?" : it));
    try (Streams streams = Streams.over(client).onPoison(OnPoison.DEAD_LETTER).start(topology)) {
      List.of("1", "2", "4").forEach(it -> client.send(Outgoing.to("amounts", it)));
      eventually(
          () -> assertThat(streams.tasks().stream().mapToLong(Task::failed).sum()).isEqualTo(2));
      eventually(() -> assertThat(streams.get(sums, "total")).contains(40L));
      broken.clear();
      server.request(
          "POST",
          "/api/v1/dead-letters/summing/resends",
          "{\"messages\":[{\"queue\":0,\"offset\":0},{\"queue\":0,\"offset\":1}],\"reason\":\"mended\"}");
      eventually(() -> assertThat(streams.get(sums, "total")).contains(70L));
    }
  }
}
