package io.escrowmq.storage.ignite;

import io.escrowmq.database.store.rows.PreparedBatch;
import io.escrowmq.database.store.writing.CommitDurability;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection to a cluster that has the tables and can keep the configured durability. The check
 * is repeated in the background, because nodes join and restart. Thread-safe.
 */
final class IgniteCluster implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(IgniteCluster.class);
  private static final long CHECK_INTERVAL_SECONDS = 5;

  private final IgniteOptions options;
  private final ManagementClient management;
  private final IgniteConnection connection;
  private final NodeSettingsCheck nodes;
  private final ScheduledExecutorService checker =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("ignite-durability-check").factory());
  private volatile StorageHealth health = StorageHealth.UP;

  private IgniteCluster(IgniteOptions options, Durability durability) {
    this.options = options;
    this.management = new ManagementClient(options.connection());
    this.nodes = new NodeSettingsCheck(management, options, durability);
    try {
      this.connection = new IgniteConnection(options);
    } catch (StorageException e) {
      management.close();
      throw e;
    }
  }

  /**
   * Connects, checks the cluster and creates missing tables. The result of {@code user} must close
   * the cluster.
   */
  static <T> T connect(
      IgniteOptions options, Durability durability, Function<IgniteCluster, T> user) {
    PreparedBatch.requireKnown(durability);
    IgniteCluster cluster = new IgniteCluster(options, durability);
    try {
      var _ = IgniteFailures.retry(IgniteConnection.START_TIMEOUT, cluster::prepare);
      var _ =
          cluster.checker.scheduleWithFixedDelay(
              cluster::check, CHECK_INTERVAL_SECONDS, CHECK_INTERVAL_SECONDS, TimeUnit.SECONDS);
      return user.apply(cluster);
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  private NodeSettingsCheck.Result prepare() {
    NodeSettingsCheck.Result found = nodes.run();
    if (!connection.hasTables()) {
      // Ignite would create the zone with fewer replicas than requested.
      if (found.dataNodes() < options.zone().replicas()) {
        throw StorageException.refused(
            "%s of Ignite's nodes have the storage profile %s, too few for %s replicas"
                .formatted(
                    found.dataNodes(), options.zone().storageProfile(), options.zone().replicas()),
            "Start more nodes, or change escrowmq.storage.ignite.replicas or storage-profile.");
      }
      LOG.info("creating the zone and the tables of {} in Ignite", options.schema());
      connection.executeScript(IgniteSchema.script(options));
    }
    // The script may have used up the caller's timeout.
    return IgniteFailures.retry(
        IgniteConnection.START_TIMEOUT,
        () -> {
          IgniteSchema.checkAndMigrate(connection, options);
          // Retriable, because the replicas of a new zone or a restarted node start later.
          checkReplicas(StorageException::retriable);
          return found;
        });
  }

  private void checkReplicas(BiFunction<String, String, StorageException> failure) {
    Optional<String> shortage = IgniteSchema.findReplicaShortage(connection, options);
    if (shortage.isPresent()) {
      throw failure.apply(
          shortage.get(),
          "Start Ignite's stopped nodes, give the zone more nodes (check its nodes filter), or"
              + " lower escrowmq.storage.ignite.replicas.");
    }
  }

  private void check() {
    StorageHealth found = StorageHealth.UP;
    try {
      var _ = nodes.run();
      IgniteSchema.checkZone(connection, options);
      checkReplicas(StorageException::refused);
    } catch (StorageException e) {
      boolean inconclusive = e.kind() == StorageException.Kind.RETRIABLE;
      if (checker.isShutdown() || (inconclusive && !health.writable())) {
        return;
      }
      found =
          new StorageHealth(
              inconclusive ? StorageHealth.State.DEGRADED : StorageHealth.State.DOWN,
              String.valueOf(e.getMessage()),
              e.remedy());
    }
    if (found.state() != health.state()) {
      if (found.equals(StorageHealth.UP)) {
        LOG.info("Ignite's durability settings are verified again");
      } else {
        LOG.warn("{}. {}", found.reason(), found.remedy());
      }
    }
    health = found;
  }

  IgniteConnection connection() {
    return connection;
  }

  /** Returns DOWN while settings are too weak, and DEGRADED while they cannot be read. */
  StorageHealth health() {
    return health;
  }

  /**
   * Ignite has one durability for all commits. Power cuts are not declared, because they are not
   * tested.
   */
  CommitDurability durability() {
    Set<Mishap> survived = Set.of(Mishap.SERVER_KILL);
    return new CommitDurability(survived, survived, Optional.empty());
  }

  @Override
  public void close() {
    checker.shutdownNow();
    management.close();
    connection.close();
  }
}
