package io.escrowmq.benchmarks.keys;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.keys.shared.KeyedBroker;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** An EscrowMQ server and the light client's listeners, with their default settings. */
final class EscrowKeyedBroker implements KeyedBroker {
  static final String POP_SIDE = "escrowmq-pop";

  private final ServerProcess server;
  private final EscrowClient client;

  EscrowKeyedBroker(Path folder, List<String> flags) {
    this.server = BenchmarkSetup.server(folder, flags, List.of());
    this.client = EscrowClient.at(server.nameServer()).start();
  }

  @Override
  public String description() {
    return "EscrowMQ with the light client";
  }

  @Override
  public void createTopic(String topic) {
    String response =
        server.request(
            "POST",
            "/api/v1/topics",
            BenchmarkSetup.format("{\"name\":\"%s\",\"queues\":%d}", topic, QUEUES));
    if (!server.get("/api/v1/topics").contains('"' + topic + '"')) {
      throw new IllegalStateException("the topic " + topic + " was not created: " + response);
    }
  }

  @Override
  public void send(String topic, List<KeyedMessage> messages) {
    client
        .sendEach(
            messages.stream()
                .map(it -> Outgoing.to(topic, it.body().array()).orderedBy(it.key()))
                .toList())
        .forEach(CompletableFuture::join);
  }

  @Override
  public AutoCloseable consume(
      String side, String topic, String group, int concurrency, MessageHandler handler) {
    Listening listening = Listening.to(topic, group).concurrency(concurrency);
    return client.listen(
        side.equals(POP_SIDE) ? listening : listening.byQueue(),
        message -> handler.handle(message.body()));
  }

  @Override
  public void close() {
    try (server) {
      client.close();
    }
  }
}
