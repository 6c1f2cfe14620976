package io.escrowmq.compatibility;

import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Semaphore;

/**
 * A feature whose data only the stores of later releases contain. Each store lists its features in
 * its file {@code remembered.properties}.
 */
interface StoredFeature {
  Duration TIMEOUT = Duration.ofMinutes(1);

  /** The broker compacts topics and deletes blocks once a minute. */
  Duration RETENTION_PASS_TIMEOUT = Duration.ofMinutes(3);

  Duration SLOW_POLL = Duration.ofSeconds(2);

  /**
   * Limits the stores that write features at once. Some features start a JVM within a request's
   * time limit, which needs a free processor.
   */
  Semaphore WRITE_PERMITS = new Semaphore(Runtime.getRuntime().availableProcessors());

  /** A key of the remembered values, present if the store was restored from a backup. */
  String RESTORED = "restored";

  /** Returns the name under which stores list the feature. The name must never change. */
  String name();

  /** Runs before {@link #write}, during a first run of the server, which has no archive yet. */
  default void prepare() throws Exception {}

  /** Stores data of the feature, and adds the values that {@link #verify} needs. */
  void write(Properties remembered) throws Exception;

  /** Waits for the server's background work, after all features have been written. */
  default void finishWriting() throws Exception {}

  /** Whether {@link #verify} needs another JVM, which takes seconds. */
  default boolean startsProcess() {
    return false;
  }

  /** Asserts that the stored data is complete, and that unfinished work continues. */
  void verify(Properties remembered) throws Exception;

  static void prepareAll(List<StoredFeature> features) throws Exception {
    for (StoredFeature feature : features) {
      int permits = feature.startsProcess() ? 1 : 0;
      WRITE_PERMITS.acquire(permits);
      try {
        feature.prepare();
      } finally {
        WRITE_PERMITS.release(permits);
      }
    }
  }

  static void writeAll(List<StoredFeature> features, Properties remembered) throws Exception {
    for (StoredFeature feature : features) {
      int permits = feature.startsProcess() ? 1 : 0;
      WRITE_PERMITS.acquire(permits);
      try {
        feature.write(remembered);
      } finally {
        WRITE_PERMITS.release(permits);
      }
      remembered.setProperty("feature." + feature.name(), "true");
    }
    for (StoredFeature feature : features) {
      feature.finishWriting();
    }
  }

  static void verifyAll(List<StoredFeature> features, Properties remembered) throws Exception {
    for (StoredFeature feature : features) {
      if (remembered.containsKey("feature." + feature.name())) {
        feature.verify(remembered);
      }
    }
  }

  /** Returns the features of one broker of the store in {@code folder}. */
  static List<StoredFeature> all(
      Engine engine, ServerProcess server, ServerClients clients, Path folder) {
    List<StoredFeature> features = new ArrayList<>();
    if (engine.brokers() == 1) {
      features.addAll(
          List.of(
              new StoredSizeLimit(clients),
              new StoredBlocks(clients),
              new StoredArchive(clients),
              new StoredQuotas(clients),
              new StoredCancelledRetries(clients),
              new StoredHandledLetters(clients),
              new StoredWaitingKeys(server, clients),
              new StoredOffsetHistory(clients),
              new StoredQueueOrigins(clients),
              new StoredMessageEvents(clients),
              new StoredLinks(server, clients, folder),
              new StoredSagas(clients),
              new StoredBatch(clients),
              new StoredResize(clients),
              new StoredHeldMessages(clients),
              new StoredDevices(server, clients),
              new StoredDeviceExchanges(server, clients),
              new StoredStreams(server, clients),
              new StoredJobs(server, clients)));
    } else {
      features.add(new StoredMovedTransactions(clients));
      features.add(new StoredForwards(clients));
    }
    if (engine.hasHttpPort()) {
      features.add(new StoredVerification(clients));
    }
    features.addAll(
        List.of(
            new StoredOutbox(clients),
            new StoredOutboxBatches(clients),
            new StoredOutboxResend(clients),
            new StoredCheckpoints(clients),
            new StoredRebuild(clients),
            new StoredPause(clients),
            new StoredRecoveryEvent(clients),
            new StoredIds(clients),
            new StoredDeadLetters(clients),
            new StoredWaitingCommits(clients),
            new StoredProposal(clients)));
    return features;
  }
}
