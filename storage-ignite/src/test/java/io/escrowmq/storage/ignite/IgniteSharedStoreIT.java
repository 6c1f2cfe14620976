package io.escrowmq.storage.ignite;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.contract.SharedStoreContract;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Several servers on one Ignite cluster. */
@Tag("ignite")
class IgniteSharedStoreIT extends SharedStoreContract {

  @Override
  protected final boolean growsOnline() {
    return true;
  }

  @Override
  protected StorageProvider provider() {
    return new IgniteStorageProvider();
  }

  @Override
  protected Map<String, String> options(int server) {
    return new SharedNode().options(directory);
  }

  /** With more shards than partitions, some shards have adjacent entries in Ignite's indexes. */
  @Test
  void shardsInOnePartitionWriteAndScanAtTheSameTime() {
    try (SharedStore shared =
        provider().share(settings(options(0)), StorageContext.system(), 4).orElseThrow()) {
      IntStream.range(0, 4)
          .mapToObj(shard ->
              CompletableFuture.runAsync(
                  () -> holdAndRelease(shared, shard), Thread::startVirtualThread))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private static void holdAndRelease(SharedStore shared, int shard) {
    try (Storage storage = shared.open(shared.leases().acquire(shard, "a", LONG).orElseThrow())) {
      for (int i = 0; i < 20; i++) {
        HoldId id = new HoldId(0, i);
        storage
            .write(
                WriteBatch.of(
                    new Mutation.Hold(
                        id,
                        TestStore.QUEUE,
                        SampleMessages.message(TestStore.QUEUE, "m"),
                        HoldKind.DELAY,
                        i,
                        Bytes.EMPTY),
                    new Mutation.Release(new HoldId(0, i - 1)),
                    new Mutation.Put("t", Bytes.utf8("k"), Bytes.EMPTY)))
            .toCompletableFuture()
            .join();
        assertThat(storage.escrow().due(HoldKind.DELAY, Optional.empty(), 100, 10))
            .extracting(HoldEntry::id)
            .containsExactly(id);
        assertThat(storage.tables().names()).containsExactly("t");
      }
    }
  }
}
