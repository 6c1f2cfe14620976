package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.ignite.table.Tuple;
import org.awaitility.Awaitility;

/** The settings of one store, and shorthands for tests. */
record TestStore(StorageSettings settings) {

  static final QueueId QUEUE = new QueueId("orders", 0);

  static TestStore onSharedNode(Path directory) {
    return new TestStore(
            StorageSettings.defaults(directory).withOptions(new SharedNode().options(directory)))
        .with("tail-cache-bytes", "0");
  }

  TestStore with(String key, String value) {
    Map<String, String> options = new HashMap<>(settings.options());
    options.put(key, value);
    return new TestStore(settings.withOptions(options));
  }

  IgniteOptions options() {
    return IgniteOptions.of(settings.options());
  }

  Storage open() {
    return new IgniteStorageProvider().open(settings, StorageContext.system());
  }

  SharedStore share() {
    return new IgniteStorageProvider().share(settings, StorageContext.system(), 1).orElseThrow();
  }

  /** Returns the store's rows as another client sees them, in key order. Omits empty tables. */
  Map<IgniteTable, List<Tuple>> rows() {
    Map<IgniteTable, List<Tuple>> rows = new EnumMap<>(IgniteTable.class);
    try (IgniteConnection connection = new IgniteConnection(options())) {
      StoreReader reader =
          new StoreReader(connection, options().store(), new LockingQueries(connection));
      reader.catchUp();
      for (IgniteTable table : IgniteTable.values()) {
        rows.put(
            table,
            reader.query(table, "select * from " + table + " where store = ? order by 2, 3"));
      }
    }
    rows.values().removeIf(List::isEmpty);
    return rows;
  }

  static CompletableFuture<WriteReceipt> append(Storage storage, String text) {
    return storage
        .write(WriteBatch.of(new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, text))))
        .toCompletableFuture();
  }

  static List<String> texts(Storage storage) {
    return texts(storage.log());
  }

  static List<String> texts(MessageLog log) {
    try (MessageBatch batch = log.read(QUEUE, 0, new ReadLimits(100, 1 << 20))) {
      return batch.messages().stream().map(SampleMessages::textOf).toList();
    }
  }

  static void awaitHealth(Storage storage, Predicate<StorageHealth> condition) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .until(storage.maintenance()::health, condition);
  }
}
