package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.crash.FaultyS3Proxy.Fault;
import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.SequenceSubscriber;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.SeaweedFsProcess;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Topology;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A server with old messages gets an archive. Consumers of every protocol then start during an
 * outage of the bucket.
 */
@Tag("campaign")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class ArchivedReadersIT {
  private static final String TOPIC = "meters";
  private static final List<String> ARCHIVED =
      IntStream.range(0, 60).mapToObj(Integer::toString).toList();
  private static final String LOCAL = "60";
  private static final List<String> ALL =
      Stream.concat(ARCHIVED.stream(), Stream.of(LOCAL)).toList();
  private static final List<String> SETTINGS =
      Stream.of(
              "mqtt.port=0",
              "http.port=0",
              "storage.commitlog.ring-bytes=8MB",
              "storage.commitlog.segment-bytes=256KB",
              "storage.commitlog.retention-interval-ms=500",
              "storage.retention.max-bytes=2MB")
          .map(it -> "--escrowmq." + it)
          .toList();

  @TempDir Path directory;

  @Test
  void everyConsumerWaitsForTheBucketAndSkipsNothing() throws Exception {
    Path classes = directory.resolve("classes.txt");
    List<String> jvm =
        List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xlog:class+load:file=" + classes);
    try (SeaweedFsProcess bucket = ArchivedLedger.startBucket(directory);
        FaultyS3Proxy proxy = new FaultyS3Proxy(bucket.port());
        ServerProcess server =
            ServerProcess.start(ServerProcess.jar(), directory.resolve("data"), jvm, SETTINGS);
        EscrowClient client =
            EscrowClient.at(server.nameServer()).timeout(ArchivedLedger.TIMEOUT).start()) {
      assertThat(
              server.request(
                  "POST",
                  "/api/v1/topics",
                  "{\"name\":\"meters\",\"queues\":1,\"retention\":{\"maxAge\":\"365d\"}}"))
          .contains("365d");
      server.request(
          "POST", "/api/v1/topics", "{\"name\":\"filler\",\"retention\":{\"maxAge\":\"48h\"}}");
      try (SequenceSubscriber device = device(server)) {
        device.start();
        poll("the session").until(device::isSubscribed);
      }
      sendAndDisplace(client, ARCHIVED.subList(0, 30));
      awaitBlockMessages(server, 30);
      assertThat(server.get("/api/v1/overview")).contains("findings");
      server.stop();
      assertThat(Files.readAllLines(classes))
          .as("without an archive")
          .noneMatch(it -> it.contains(" software.amazon."));

      server.restart(
          Stream.of(
                  SETTINGS,
                  bucket.archiveSettings(proxy.address()),
                  List.of("--escrowmq.archive.max-wait=1s"))
              .flatMap(List::stream)
              .toList());
      sendAndDisplace(client, ARCHIVED.subList(30, 60));
      awaitBlockMessages(server, 0);
      poll("the local copies to go")
          .untilAsserted(() ->
              assertThat(server.get("/api/v1/messages?topic=meters&key=k59&archive=false"))
                  .contains("\"messages\":[]"));
      assertThat(Files.readAllLines(classes)).anyMatch(it -> it.contains(" software.amazon."));
      proxy.set(Fault.STATUS_503);
      client.send(message(LOCAL));
      readThroughOutage(server, client, proxy);
    }
  }

  private static void readThroughOutage(
      ServerProcess server, EscrowClient client, FaultyS3Proxy proxy) throws Exception {
    ProtocolConsumers consumers = new ProtocolConsumers(server, TOPIC);
    Queue<String> recent = new ConcurrentLinkedQueue<>();
    Queue<String> replayed = new ConcurrentLinkedQueue<>();
    consumers.received.put("streams", replayed);
    try (SequenceSubscriber device = device(server);
        Streams _ = Streams.over(client).start(topology("recent", recent));
        Streams _ =
            Streams.over(client).startFrom(Instant.EPOCH).start(topology("replay", replayed))) {
      device.resume();
      consumers.start(client);
      poll("a new application, which starts in the local store")
          .untilAsserted(() -> assertThat(recent).containsOnly(LOCAL));
      awaitErrors(consumers, "answered GET");
      proxy.set(Fault.HANG);
      awaitErrors(consumers, "has not answered");
      assertThat(server.get("/api/v1/streams")).contains("\"replay\"", "\"lag\":61");
      assertThat(consumers.received).allSatisfy((_, bodies) -> assertThat(bodies).isEmpty());
      assertThat(device.numbers("meters/7")).isEmpty();

      proxy.set(Fault.NONE);
      consumers.received.forEach((name, bodies) ->
          poll(name)
              .untilAsserted(() -> assertThat(bodies).containsExactlyInAnyOrderElementsOf(ALL)));
      poll("MQTT")
          .untilAsserted(
              () -> assertThat(device.numbers("meters/7")).map(String::valueOf).isEqualTo(ALL));
    } finally {
      consumers.stop();
    }
  }

  private static void awaitErrors(ProtocolConsumers consumers, String cause) {
    poll("retriable errors")
        .during(Duration.ofSeconds(5))
        .untilAsserted(() -> {
          assertThat(consumers.errors.get("http")).contains("status 503", cause);
          assertThat(consumers.errors.get("grpc")).contains(cause);
        });
    System.out.println(consumers.errors);
  }

  private static Topology topology(String name, Queue<String> bodies) {
    Topology topology = Topology.of(name);
    var _ = topology.stream(TOPIC, Format.text()).peek(bodies::add);
    return topology;
  }

  private static SequenceSubscriber device(ServerProcess server) {
    return new SequenceSubscriber(
        () -> DeviceCampaignIT.addressOf(server),
        ConnectBuilder.of("panel").durable(),
        "meters/#",
        1);
  }

  private static Outgoing message(String body) {
    return Outgoing.to(TOPIC, body).tag("7").key("k" + body).orderedBy("7");
  }

  /** Sends the bodies, and then more than the store keeps. */
  private static void sendAndDisplace(EscrowClient client, List<String> bodies) {
    client
        .sendEach(bodies.stream().map(ArchivedReadersIT::message).toList())
        .forEach(CompletableFuture::join);
    IntStream.range(0, 40).forEach(_ -> client.send(Outgoing.to("filler", new byte[100_000])));
  }

  private static void awaitBlockMessages(ServerProcess server, int count) {
    poll(count + " messages in blocks")
        .pollInterval(Duration.ofSeconds(3))
        .until(() ->
            server
                .get("/actuator/prometheus")
                .lines()
                .anyMatch(it ->
                    it.startsWith("escrowmq_broker_block_messages")
                        && it.endsWith(" " + count + ".0")));
  }

  private static ConditionFactory poll(String description) {
    return Awaitility.await(description)
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(500));
  }
}
