package io.escrowmq.server;

import static io.escrowmq.server.tracing.LoopbackCollector.attributes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Transaction;
import io.escrowmq.server.tracing.LoopbackCollector;
import io.opentelemetry.proto.trace.v1.Span;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The spans of a whole server, as a collector receives them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TracingIT {

  private static final Duration SOON = Duration.ofMinutes(1);
  private static final int MAX_QUEUED_SPANS = 200;
  private static final String UNDECIDED_KEY = "confidential-transaction-key";

  /** Completed once all messages of {@link #UNDECIDED_KEY} are held. */
  private final CompletableFuture<Outcome> localOutcome = new CompletableFuture<>();

  private LoopbackCollector collector;
  private RunningServer server;
  private EscrowClient client;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    collector = LoopbackCollector.start();
    server =
        RunningServer.start(
            directory,
            "--escrowmq.storage.type=commitlog",
            "--escrowmq.transactions.check-first=200ms",
            "--escrowmq.tracing.endpoint=" + collector.endpoint(),
            "--escrowmq.tracing.max-queued-spans=" + MAX_QUEUED_SPANS,
            "--escrowmq.tracing.timeout=5m");
    client =
        EscrowClient.at("127.0.0.1:" + server.node().endpoints().get("nameServer").getPort())
            .transactions("bank", this::checkBack)
            .start();
  }

  /** A check-back can arrive while a test still adds messages, and must not commit then. */
  private Outcome checkBack(String key) {
    return key.equals(UNDECIDED_KEY) ? localOutcome.join() : Outcome.UNKNOWN;
  }

  @AfterAll
  void stop() {
    client.close();
    server.close();
    collector.close();
  }

  @Test
  void aTransactionThatACheckBackDecidesIsOneTraceWithoutTheDataOfItsMessages() throws Exception {
    BlockingQueue<Received> received = new LinkedBlockingQueue<>();
    client.listen(Listening.to("debits", "ledger"), received::add);

    client
        .begin(UNDECIDED_KEY)
        .sendAll(
            List.of(
                traced("debits", 1)
                    .key("confidential-key")
                    .tag("confidential-tag")
                    .property("iban", "confidential"),
                traced("credits", 2)));
    localOutcome.complete(Outcome.COMMIT);

    assertThat(received.take().properties()).containsEntry("traceparent", parent(1));
    assertThat(parents("hold debits", 1)).containsExactly(parent(1));
    assertThat(parents("hold credits", 1)).containsExactly(parent(2));
    assertThat(parents("check debits", 1)).containsOnly(parent(1));
    assertThat(parents("deliver debits", 1)).containsOnly(parent(1));
    Span decision = collector.awaitSpans("decide debits", 1).getFirst();
    assertThat(LoopbackCollector.parentOf(decision)).isEqualTo(parent(1));
    assertThat(decision.getLinksList())
        .extracting(link -> LoopbackCollector.traceParent(link.getTraceId(), link.getSpanId()))
        .containsExactly(parent(2));
    assertThat(attributes(decision.getAttributesList()))
        .containsEntry("messaging.escrowmq.decision", "commit")
        .containsEntry("messaging.escrowmq.decided_by", "check_answer");
    String handle =
        server.json("/api/v1/transactions?state=committed").at("/transactions/0/handle").asString();
    assertThat(handle).hasSize(32);
    assertThat(collector.received().toString()).doesNotContain("confidential", handle);
  }

  @Test
  @Tag("campaign")
  void eachMessageOfARecordBatchHasItsOwnSpan() {
    Map<String, String> parentsById = new ConcurrentHashMap<>();
    client
        .sendEach(IntStream.rangeClosed(1, 40).mapToObj(i -> traced("batched", i)).toList())
        .forEach(CompletableFuture::join);

    client.listen(
        Listening.to("batched", "readers").byQueue(),
        message -> parentsById.put(message.id(), message.properties().get("traceparent")));

    await().atMost(SOON).until(() -> parentsById.size() == 40);
    assertThat(
            collector.awaitSpans("deliver batched", 40).stream()
                .collect(
                    Collectors.toMap(
                        span -> attributes(span.getAttributesList()).get("messaging.message.id"),
                        LoopbackCollector::parentOf,
                        (first, _) -> first)))
        .isEqualTo(parentsById);
  }

  @Test
  @Tag("campaign")
  void theHeaderOfARequestReachesADeviceAndItsSpan() throws Exception {
    try (MqttTestClient device =
        MqttTestClient.connect(
            server.node().endpoints().get("mqtt"), ConnectBuilder.of("valve-7"))) {
      device.expectAccepted();
      client.send(Outgoing.to("valves", "creates the topic").tag("other"));
      device.subscribe("valves/7", 1);

      server.post(
          "/api/v1/messages",
          "{\"topic\":\"valves\",\"tag\":\"7\",\"body\":\"shut\"}".getBytes(UTF_8),
          "Content-Type",
          "application/json",
          "traceparent",
          parent(7));

      assertThat(device.take().property(0x26)).contains("traceparent=" + parent(7));
    }
    Span span = collector.awaitSpans("deliver valves", 1).getFirst();
    assertThat(LoopbackCollector.parentOf(span)).isEqualTo(parent(7));
    assertThat(attributes(span.getAttributesList()))
        .containsEntry("messaging.client.id", "valve-7");
  }

  @Test
  @Tag("campaign")
  void transactionsGoOnWhileTheCollectorStallsAndTheMetricsShowTheLoss() throws Exception {
    awaitMetric("escrowmq_tracing_queued_spans 0.0");
    collector.stall();
    try {
      Transaction transaction = client.begin("large");
      transaction.sendAll(
          IntStream.rangeClosed(1, MAX_QUEUED_SPANS + 10)
              .mapToObj(i -> traced("stalled", i))
              .toList());
      transaction.commit();

      assertThat(server.get("/actuator/prometheus").body())
          .contains("escrowmq_tracing_queued_spans " + MAX_QUEUED_SPANS)
          .containsPattern("\nescrowmq_tracing_dropped_spans_total [1-9]")
          .contains("# HELP escrowmq_tracing_dropped_spans_total Spans that were lost");
    } finally {
      collector.resume();
    }
    awaitMetric("escrowmq_tracing_queued_spans 0.0");
  }

  @Test
  @Tag("campaign")
  void withoutAnEndpointNoClassOfOpenTelemetryIsLoaded(@TempDir Path directory) throws Exception {
    Path classes = directory.resolve("classes.log");
    try (ServerProcess off =
        ServerProcess.start(
            List.of("-Xlog:class+load:file=" + classes + "::filecount=0"),
            directory.resolve("data"))) {
      String ready = off.awaitLine("EscrowMQ ready");
      BlockingQueue<Received> received = new LinkedBlockingQueue<>();
      try (EscrowClient other =
          EscrowClient.at(ready.replaceFirst(".* nameServer=(\\S+).*", "$1"))
              .transactions("bank", _ -> Outcome.COMMIT)
              .start()) {
        Transaction transaction = other.begin("t");
        transaction.send(traced("orders", 1));
        transaction.commit();
        other.listen(Listening.to("orders", "readers"), received::add);
        assertThat(received.take().properties()).containsEntry("traceparent", parent(1));
      }
      URI metrics =
          URI.create(ready.replaceFirst(".* http=(\\S+).*", "http://$1/actuator/prometheus"));
      try (var text = metrics.toURL().openStream()) {
        assertThat(new String(text.readAllBytes(), UTF_8))
            .contains("escrowmq_up")
            .doesNotContain("escrowmq_tracing");
      }
      off.terminate();
      off.awaitExit();
    }

    List<String> loaded = Files.readAllLines(classes);
    assertThat(loaded).anyMatch(line -> line.contains(" io.escrowmq.tx.TransactionSpans "));
    assertThat(
            loaded.stream()
                .filter(line ->
                    line.contains(" io.opentelemetry.") || line.contains(".TracedMessage ")))
        .isEmpty();
  }

  private void awaitMetric(String line) {
    await().atMost(SOON).until(() -> server.get("/actuator/prometheus").body().contains(line));
  }

  private List<String> parents(String spanName, int count) {
    return collector.awaitSpans(spanName, count).stream().map(LoopbackCollector::parentOf).toList();
  }

  private static Outgoing traced(String topic, int span) {
    return Outgoing.to(topic, "confidential body").property("traceparent", parent(span));
  }

  private static String parent(int span) {
    return "00-0af7651916cd43dd8448eb211c80319c-%016x-01".formatted(span);
  }
}
