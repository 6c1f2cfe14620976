package io.escrowmq.simulation.cluster;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.simulation.nodes.SimulatedConnection;
import io.escrowmq.simulation.threads.SimulatedProcess;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** A consumer's connection to one shard, on which responses get lost and requests arrive late. */
final class ConsumerConnection {
  private static final int FAULT_RARITY = 25;
  private static final int MAX_LATENESS_MS = 8_000;

  private final SimulatedCluster cluster;
  private final SimulatedProcess process;
  private final int shard;
  private final BooleanSupplier lossy;
  private final ClusterClient client;
  private final SimulatedConnection connection;

  ConsumerConnection(
      SimulatedCluster cluster, SimulatedProcess process, int shard, BooleanSupplier lossy) {
    this.cluster = cluster;
    this.process = process;
    this.shard = shard;
    this.lossy = lossy;
    this.client = new ClusterClient(cluster, process.toString());
    this.connection = ClusterClient.connection(process.toString()).openWhile(process::isAlive);
  }

  SimulatedProcess process() {
    return process;
  }

  int shard() {
    return shard;
  }

  SimulatedConnection connection() {
    return connection;
  }

  void record(String kind, Object details) {
    cluster.record(kind, process + " at shard " + shard + ": " + details);
  }

  /** Makes one attempt. Returns empty, after a backoff, if the outcome is unknown. */
  <T> Optional<T> request(Function<MessageBroker, T> request) {
    Optional<T> response = Optional.empty();
    if (isFaulty()) {
      client.ask(shard, SimulatedServer.REQUEST_TIMEOUT_MS, it -> postpone(it, request));
    } else {
      response = client.attempt(shard, request).filter(_ -> !isFaulty());
    }
    if (response.isEmpty()) {
      client.backOff();
    }
    return response;
  }

  private boolean isFaulty() {
    return lossy.getAsBoolean() && process.oneIn(FAULT_RARITY);
  }

  /** Lets the server handle the request after its client has given it up. */
  private Thread postpone(SimulatedServer.Endpoint endpoint, Function<MessageBroker, ?> request) {
    SimulatedProcess server = endpoint.server().process();
    return server.start(
        "late-request",
        () -> {
          server.sleepMs(server.random().nextInt(MAX_LATENESS_MS));
          if (!endpoint.storage().isClosed()) {
            record("late", Response.of(() -> request.apply(endpoint.broker())));
          }
        });
  }
}
