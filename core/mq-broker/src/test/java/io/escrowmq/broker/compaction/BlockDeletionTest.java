package io.escrowmq.broker.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.BrokerFixture;
import io.escrowmq.broker.SwitchableStorage;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Large blocks are deleted in batches of bounded size. */
final class BlockDeletionTest {

  private static final QueueId QUEUE = new QueueId("t", 0);

  private final Message large = SampleMessages.message(QUEUE, "x".repeat(1_500_000));

  @AutoClose
  private final SwitchableStorage engine =
      new SwitchableStorage(
          InMemoryStorage.openInline(
              StorageSettings.defaults(Path.of("unused")), StorageContext.system()),
          Set.of());

  private final BlockStorage blocks = new BlockStorage(engine);

  @BeforeEach
  void writeBlocks() {
    for (int i = 0; i < 5; i++) {
      BrokerFixture.get(blocks.write(WriteBatch.of(new Mutation.Append(QUEUE, large))));
    }
    blocks.modify(QUEUE, () -> false, writer -> writer.append(5, _ -> true));
  }

  @Test
  void afterATrim() {
    BrokerFixture.get(blocks.write(WriteBatch.of(new Mutation.Trim(QUEUE, 5))));
    blocks.deleteTrimmed(() -> false);
    assertThat(engine.takeDeletionCounts("block-headers")).containsExactly(3L, 2L);
  }

  @Test
  void byCompaction() {
    blocks.modify(QUEUE, () -> false, writer -> writer.rewrite(5, _ -> true, _ -> false));
    assertThat(engine.takeDeletionCounts("block-headers")).containsExactly(3L, 2L);
  }
}
