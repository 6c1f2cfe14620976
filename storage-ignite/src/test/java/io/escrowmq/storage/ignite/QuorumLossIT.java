package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.TestStore.append;
import static io.escrowmq.storage.ignite.TestStore.texts;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.ignite.DevIgnite;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteReceipt;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.ignite.client.IgniteClient;
import org.apache.ignite.sql.ResultSet;
import org.apache.ignite.sql.SqlRow;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A partition loses its quorum during a transaction, while its primary replica keeps the lease.
 * With Ignite's default {@code raft.retryTimeoutMillis}, that transaction never ends
 * (IGNITE-27089).
 */
@Tag("ignite")
class QuorumLossIT {

  /** Ignite's default. The node's restart extends the outage. */
  private static final String OUTAGE_MS = "10000";

  @Test
  void theGroupIsCompletedWhenTheQuorumReturns(@TempDir Path directory) throws IOException {
    try (DevIgnite ignite = DevIgnite.start(3)) {
      TestStore store =
          new TestStore(
                  StorageSettings.defaults(directory).withOptions(ignite.engineOptions("quorum")))
              .with("partitions", "1")
              .with("replicas", "2")
              .with("write-deadline-ms", OUTAGE_MS);
      store.open().close();
      int backup = backupReplica(ignite);

      try (CommitProxy proxy = new CommitProxy(ignite.address((backup + 1) % ignite.size()));
          Storage storage = store.with("addresses", proxy.address()).open()) {
        proxy.inject(CommitProxy.Step.WRITE_MUTABLE_ROWS, CommitProxy.Fault.DELAY_REQUEST);
        CompletableFuture<WriteReceipt> interrupted = append(storage, "m0");
        proxy.awaitFault();
        ignite.kill(backup);
        proxy.resume();
        assertThat(interrupted).failsWithin(Duration.ofMinutes(1));
        TestStore.awaitHealth(storage, health -> !health.writable());

        ignite.restart(backup);

        TestStore.awaitHealth(storage, StorageHealth::writable);
        append(storage, "m1").join();
        assertThat(texts(storage)).containsExactly("m0", "m1");
      }
    }
  }

  /** Returns the node that has the partition, but not its primary replica. */
  private static int backupReplica(DevIgnite ignite) {
    try (IgniteClient client = IgniteClient.builder().addresses(ignite.address(0)).build()) {
      String primary =
          client
              .tables()
              .table("escrowmq.mq_store")
              .partitionManager()
              .primaryReplicasAsync()
              .join()
              .values()
              .iterator()
              .next()
              .name();
      try (ResultSet<SqlRow> nodes =
          client
              .sql()
              .execute(
                  null,
                  "select node_name from system.local_zone_partition_states"
                      + " where zone_name = 'ESCROWMQ' and node_name <> ?",
                  primary)) {
        return Integer.parseInt(nodes.next().stringValue(0).substring("node-".length()));
      }
    }
  }
}
