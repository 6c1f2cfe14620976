package io.escrowmq.broker.topics;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.writes.QueueFence;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.DelegatingStorage;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class TopicCreatorTest {

  @Test
  void aCallerCanWaitUntilANewTopicIsFound() {
    CompletableFuture<Boolean> writable = new CompletableFuture<>();
    try (Storage engine =
        InMemoryStorage.openInline(
            StorageSettings.defaults(Path.of("unused")),
            new StorageContext(new ManualTimeSource(), Disk.real()))) {
      Storage slow =
          new DelegatingStorage(engine) {
            @Override
            public CompletionStage<WriteReceipt> write(WriteBatch batch) {
              return writable.thenCompose(_ -> engine.write(batch));
            }
          };
      TopicCache cache = new TopicCache(_ -> {});
      TopicCreator creator = new TopicCreator(slow, new QueueFence(), cache);
      CompletionStage<Boolean> found =
          creator
              .whenCached(creator.create(TopicConfig.of("t", 1), List.of()))
              .thenApply(_ -> cache.find("t") != null);

      writable.complete(true);

      assertThat(found.toCompletableFuture().join()).isTrue();
    }
  }
}
