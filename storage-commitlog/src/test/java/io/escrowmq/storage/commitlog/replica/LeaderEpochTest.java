package io.escrowmq.storage.commitlog.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.RetentionGuard;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.storage.commitlog.log.DurableMark;
import io.escrowmq.storage.commitlog.log.FrameRingBuffer;
import io.escrowmq.storage.commitlog.log.LogDevice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nothing that belongs to an ended leadership takes effect. */
final class LeaderEpochTest {

  private static final Map<QueueId, Long> EXPIRING = Map.of(RandomWorkload.ORDERS, 5L);

  @TempDir private Path directory;
  private final List<Long> failedEpochs = new ArrayList<>();
  private DurableMark mark;
  private ReplicatingOutput output;

  @BeforeEach
  void create() throws IOException {
    mark = new DurableMark(Disk.real(), directory.resolve("mark"), () -> 1);
    output =
        new ReplicatingOutput(
            new FrameRingBuffer<>(1 << 20, "padding"),
            new LogDevice(mark, 0, new StallLog(() -> 0), () -> {}),
            1 << 20);
  }

  @AfterEach
  void close() throws IOException {
    mark.close();
  }

  @Test
  void aLateFailureOfAnEarlierEpochDoesNotEndTheNext() {
    CompletableFuture<Void> earlier = lead(1);
    CompletableFuture<Void> later = lead(2);

    earlier.completeExceptionally(new IOException("no majority"));
    later.completeExceptionally(new IOException("no majority"));

    assertThat(failedEpochs).containsExactly(2L);
  }

  @Test
  void retentionIgnoresABrokerWhoseEpochHasEnded() {
    var _ = lead(1);
    List<String> calls = new ArrayList<>();
    QueueReaders broker =
        new QueueReaders() {
          @Override
          public Map<QueueId, Long> keptFrom(Map<QueueId, Long> expiringBelow) {
            calls.add("keptFrom");
            var _ = lead(2);
            return Map.of();
          }

          @Override
          public void beforeDeletion(Map<QueueId, Long> deletedBelow) {
            calls.add("beforeDeletion");
          }

          @Override
          public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
            return Map.of();
          }

          @Override
          public void forgotten(Map<QueueId, QueueBounds> messages) {}
        };
    try (Storage store =
        InMemoryStorage.openInline(StorageSettings.defaults(directory), StorageContext.system())) {
      RandomWorkload.write(store, RetentionGuard.require("test"));
      QueueReaders readers =
          new LeaderTermReaders(broker, new LeaderReadGuard(output, 1), store.tables());

      assertThat(readers.keptFrom(EXPIRING))
          .as("ended during the call")
          .containsKey(RandomWorkload.ORDERS);
      assertThat(readers.keptFrom(EXPIRING)).as("ended before").containsKey(RandomWorkload.ORDERS);
      readers.beforeDeletion(EXPIRING);
      assertThat(calls).containsExactly("keptFrom");
    }
  }

  @Test
  void aMemberLeadsNeitherInAUsedEpochNorWithLogBeyondItsEntries() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      group.member(1).connect(false);
      group.member(1).catchUp();
      RandomWorkload.write(group.storage(), RandomWorkload.put("a", "1"));
      group.leader().catchUp();
      ReplicaStore leader = group.leader().store();
      ReplicaStore follower = group.member(1).store();
      follower.load(leader.read(0, 1));
      LogConsensus consensus = new PendingConsensus(new CompletableFuture<>());

      assertThatThrownBy(() -> leader.lead(1, consensus)).hasMessageContaining("is not higher");
      assertThatThrownBy(() -> follower.lead(9, consensus))
          .hasMessageContaining("committed entries end");
    }
  }

  @Test
  void anEntryOfALaterEpochEndsTheLeadershipBeforeTheMemberIsTold() {
    try (ReplicaGroupFixture group = new ReplicaGroupFixture(directory, 2)) {
      group.member(1).lead();
      group.member(0).catchUp();

      assertThat(group.member(0).termStorage().maintenance().health().writable()).isFalse();
    }
  }

  /** Returns the result of the epoch's first proposal. */
  private CompletableFuture<Void> lead(long epoch) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    output.lead(
        new ReplicatingOutput.Leadership(
            epoch, new PendingConsensus(result), Runnable::run, failedEpochs::add),
        1);
    return result;
  }

  private record PendingConsensus(CompletableFuture<Void> result) implements LogConsensus {
    @Override
    public CompletionStage<?> agree(LogChunk chunk) {
      return result;
    }

    @Override
    public boolean isCurrent() {
      return true;
    }

    @Override
    public Set<Mishap> survives() {
      return Set.of();
    }
  }
}
