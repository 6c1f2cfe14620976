package io.escrowmq.compatibility;

import io.escrowmq.server.process.ServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.Properties;

/**
 * A feature whose data only the stores of later releases contain. Each store lists its features in
 * its file {@code remembered.properties}.
 */
interface StoredFeature {
  Duration TIMEOUT = Duration.ofMinutes(1);

  /** Returns the name under which stores list the feature. The name must never change. */
  String name();

  /** Stores data of the feature, and adds the values that {@link #verify} needs. */
  void write(Properties remembered) throws Exception;

  /** Asserts that the stored data is complete, and that unfinished work continues. */
  void verify(Properties remembered) throws Exception;

  static void writeAll(ServerProcess server, ServerClients clients, Properties remembered)
      throws Exception {
    for (StoredFeature feature : all(server, clients)) {
      feature.write(remembered);
      remembered.setProperty("feature." + feature.name(), "true");
    }
  }

  static void verifyAll(ServerProcess server, ServerClients clients, Properties remembered)
      throws Exception {
    for (StoredFeature feature : all(server, clients)) {
      if (remembered.containsKey("feature." + feature.name())) {
        feature.verify(remembered);
      }
    }
  }

  private static List<StoredFeature> all(ServerProcess server, ServerClients clients) {
    return List.of(
        new StoredSagas(clients),
        new StoredBatch(clients),
        new StoredDevices(server, clients),
        new StoredStreams(server, clients),
        new StoredJobs(server, clients));
  }
}
