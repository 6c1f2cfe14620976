package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.compaction.QueueCompactor;
import io.escrowmq.broker.topics.CompactionPolicy;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.StoreCopy;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compaction relies on an engine showing a batch's rows all at once, and on copying them. */
final class BlocksOnEnginesTest {

  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final int KEYS = 400;
  private static final CompactionPolicy POLICY =
      new CompactionPolicy(CompactionPolicy.KeySource.ANY, Duration.ZERO, Duration.ofDays(1));

  private final ManualTimeSource time = new ManualTimeSource();
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"commitlog,rocksdb", "rocksdb,jdbc", "jdbc,commitlog"})
  void aReaderFindsEveryKeyDuringCompactionAndAfterACopy(String first, String second)
      throws Exception {
    try (Storage engine = open(first);
        Storage copy = open(second);
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      BlockStorage storage = new BlockStorage(engine);
      sendEvery(storage, 1);
      Future<?> compaction = threads.submit(() -> updateAndCompact(storage));
      while (!compaction.isDone()) {
        assertThat(readAll(storage).stream().map(Message::keys).distinct().count()).isEqualTo(KEYS);
      }
      compaction.get();
      var _ = new StoreCopy(engine, copy, CopyListener.NONE).run(first);
      assertThat(readAll(new BlockStorage(copy))).hasSize(KEYS).isEqualTo(readAll(storage));
    }
  }

  private void updateAndCompact(BlockStorage storage) {
    QueueCompactor compactor =
        new QueueCompactor(
            storage,
            new RetentionClock(time, 0, storage.tables(), storage::write),
            _ -> Map.of(),
            1 << 20);
    int rounds = Boolean.getBoolean("escrowmq.campaign") ? 500 : 20;
    for (int round = 0; round < rounds; round++) {
      sendEvery(storage, 7 + round % 50);
      time.advance(Duration.ofMillis(10));
      assertThat(compactor.compactBelow(QUEUE, Long.MAX_VALUE, POLICY, time.nowMs(), () -> false))
          .isPresent();
    }
  }

  private static void sendEvery(Storage storage, int step) {
    WriteBatch.Builder batch = WriteBatch.builder();
    for (int key = 0; key < KEYS; key += step) {
      String properties = MessageProperties.format(Map.of(MessageProperties.KEYS, "k" + key));
      batch.add(
          new Mutation.Append(
              QUEUE,
              new MessageBuilder()
                  .queue(QUEUE)
                  .body(new byte[500])
                  .propertiesText(properties)
                  .build()));
    }
    assertThat(storage.write(batch.build()).toCompletableFuture().join().applied()).isTrue();
  }

  private static List<Message> readAll(Storage storage) {
    List<Message> all = new ArrayList<>();
    for (long offset = 0;
        offset < storage.log().bounds(QUEUE).max();
        offset = all.getLast().queueOffset() + 1) {
      try (MessageBatch batch = storage.log().read(QUEUE, offset, new ReadLimits(32, 1 << 20))) {
        assertThat(batch.messages()).isNotEmpty();
        batch.messages().forEach(message -> all.add(message.copy()));
      }
    }
    return all;
  }

  private Storage open(String engine) {
    StorageProvider provider =
        ServiceLoader.load(StorageProvider.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(it -> it.id().equals(engine))
            .findFirst()
            .orElseThrow();
    Map<String, String> options =
        engine.equals("jdbc") ? Map.of("url", "jdbc:h2:file:" + directory.resolve("h2")) : Map.of();
    return provider.open(
        StorageSettings.defaults(directory.resolve(engine)).withOptions(options),
        new StorageContext(time, Disk.real()));
  }
}
