package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.incarnations.PeerRewinds;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.spi.storage.Storage;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** In a replicated store, a rescue sets back only the shards in which it records a rewind. */
final class RescuedShardTest {
  private static final Duration LONGER_THAN_ANY_POLL = Duration.ofSeconds(25);

  @AutoClose private final CatalogCluster cluster = new CatalogCluster(3);

  @BeforeEach
  void rescueShardOne() {
    cluster.recordsRewindsPerShard = true;
    cluster.restore(1, cluster.withDeclaredRewind(cluster.backUp(1)));
    cluster.pass(LONGER_THAN_ANY_POLL);
  }

  @Test
  void onlyTheRescuedShardParksItsWork() {
    assertThat(cluster.guardedShards()).containsExactly(1);
    assertThat(BrokerAdmin.of(cluster.broker(0)).recovery().list()).hasSize(1);
  }

  @Test
  void theConsumersOfOtherShardsAreNotSetBack() {
    assertThat(new PeerRewinds(cluster.runtimeOf(0), cluster.time().nowMs()).earliestMs())
        .isEmpty();
  }

  /**
   * All servers may also have been restored from snapshots of their disks, which records nothing.
   */
  @Test
  void aClientsProofOnAnotherShardStillGuardsAllShards() {
    proveRewind(2, cluster.time().nowMs());

    assertThat(cluster.guardedShards()).containsExactly(0, 1, 2);
  }

  @Test
  void aProofThatArrivesAfterADayGuardsItsOwnShard() {
    proveRewind(2, cluster.time().nowMs() - Duration.ofHours(25).toMillis());

    assertThat(cluster.guardedShards()).containsExactly(1, 2);
  }

  private void proveRewind(int shard, long atMs) {
    Storage store = cluster.storage(shard);
    cluster.stop(shard);
    StoredAuditLog audit = new StoredAuditLog(store, cluster.time(), 1);
    new RecoveryLog(store, cluster.runtimeOf(shard).peers(), audit, cluster.time())
        .openRewind("proof", 0, atMs);
    cluster.start(shard);
    cluster.pass(LONGER_THAN_ANY_POLL);
  }
}
