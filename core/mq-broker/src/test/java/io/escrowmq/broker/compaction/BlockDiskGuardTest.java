package io.escrowmq.broker.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/**
 * The disk guard of blocks, on a full engine that implements {@code statistics()} but not {@code
 * usage()}.
 */
final class BlockDiskGuardTest {

  private static final QueueId QUEUE = new QueueId("t", 0);

  @Test
  void blocksAreRefusedWhenOnlyTheReserveIsFree() {
    assertThatThrownBy(() -> moveIntoBlock(Map.of("disk-used-percent", 97L)))
        .isInstanceOf(StorageException.Full.class)
        .hasMessageContaining("no room for more blocks");
  }

  @Test
  void blocksAreWrittenIfTheDiskHasRoomOrIsNotMeasured() {
    moveIntoBlock(Map.of("disk-used-percent", 96L));
    moveIntoBlock(Map.of());
  }

  @Test
  void theDefaultUsageReadsTheReleasedNames() {
    Map<String, Long> statistics =
        Map.of("used-bytes", 1L, "free-bytes", 2L, "disk-bytes", 8L, "disk-used-percent", 75L);

    assertThat(new FullMaintenance(statistics).usage())
        .isEqualTo(
            new StorageUsage(
                OptionalLong.of(1), OptionalLong.of(2), OptionalLong.of(8), OptionalLong.of(75)));
  }

  private static void moveIntoBlock(Map<String, Long> statistics) {
    try (Storage memory =
        InMemoryStorage.openInline(
            StorageSettings.defaults(Path.of("unused")), StorageContext.system())) {
      memory
          .write(WriteBatch.of(new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, "a"))))
          .toCompletableFuture()
          .join();
      Storage engine =
          new ForwardingStorage(memory) {
            @Override
            public Maintenance maintenance() {
              return new FullMaintenance(statistics);
            }
          };
      new BlockStorage(engine)
          .modify(
              QUEUE, () -> false, writer -> assertThat(writer.append(1, _ -> true)).isEqualTo(1));
    }
  }

  private record FullMaintenance(Map<String, Long> statistics) implements Maintenance {
    @Override
    public StorageHealth health() {
      return new StorageHealth(StorageHealth.State.FULL, "the disk is full", "Free space.");
    }

    @Override
    public void retain() {}

    @Override
    public void checkpoint() {}

    @Override
    public Verification verify() {
      return new Verification(0, 0);
    }
  }
}
