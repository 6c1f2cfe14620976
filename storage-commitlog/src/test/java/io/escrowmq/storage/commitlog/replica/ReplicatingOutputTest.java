package io.escrowmq.storage.commitlog.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReplicatingOutputTest {

  @TempDir private Path directory;
  private final ManualTimeSource time = new ManualTimeSource();
  private final InMemoryRaftLog entries = new InMemoryRaftLog();

  @Test
  void waitingWritesShareEntriesOfAtMostTwoMegabytes() {
    try (ReplicaFixture leader = lead(Duration.ZERO)) {
      Storage storage = leader.termStorage();
      CompletableFuture<?>[] writes = new CompletableFuture<?>[20];
      leader.run(() -> { // no entry is applied meanwhile
        for (int i = 0; i < writes.length; i++) {
          writes[i] = storage.write(WriteBatch.of(append())).toCompletableFuture();
        }
      });
      CompletableFuture.allOf(writes).join();
      assertThat(entries.after(0)).allMatch(entry -> entry.piece().sizeBytes() < 2 << 20);
    }
  }

  @Test
  void aSlowCommitIsAttributedToReplication() {
    Duration commitTime = Duration.ofMillis(50);
    try (ReplicaFixture leader = lead(commitTime)) {
      Storage storage = leader.termStorage();
      RandomWorkload.write(storage, append());
      assertThat(storage.maintenance().stalls().orElseThrow().causeOfDelay(commitTime.toNanos()))
          .isEqualTo(StallCause.REPLICATION);
    }
  }

  @Test
  void aWriteBehindTheRefusedEmptyChunkOfANewLeaderIsAcknowledged() {
    try (ReplicaFixture leader = lead(Duration.ZERO, ReplicaFixture.Fault.REFUSED_LATE)) {
      // The message is large enough to be proposed while the empty chunk is in flight.
      CompletableFuture<?> write =
          leader.termStorage().write(WriteBatch.of(append())).toCompletableFuture();

      assertThat(write).succeedsWithin(Duration.ofMinutes(1));
      assertThat(leader.store().failure()).isEmpty();
      assertThat(leader.store().reads().log().bounds(RandomWorkload.ORDERS).max()).isOne();
      assertThatThrownBy(() -> RandomWorkload.write(leader.termStorage(), append()))
          .isInstanceOf(StorageException.Fenced.class);
    }
  }

  private ReplicaFixture lead(Duration commitTime, ReplicaFixture.Fault... faults) {
    StorageSettings settings =
        StorageSettings.defaults(directory)
            .withOptions(
                Map.of(
                    "ring-bytes",
                    Integer.toString(16 << 20),
                    "group-bytes",
                    Integer.toString(8 << 20)));
    ReplicaFixture leader =
        new ReplicaFixture(
            settings,
            new StorageContext(time, Disk.real()),
            entries,
            _ -> time.advance(commitTime));
    leader.expect(faults);
    leader.lead();
    return leader;
  }

  private static Mutation append() {
    return new Mutation.Append(
        RandomWorkload.ORDERS, SampleMessages.sized(RandomWorkload.ORDERS, 300_000));
  }
}
