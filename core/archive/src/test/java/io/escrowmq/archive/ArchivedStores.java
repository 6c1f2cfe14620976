package io.escrowmq.archive;

import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.ToldReaders;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.storage.commitlog.CommitLogStorageProvider;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;

/** Opens archived stores with registered readers that have read nothing. */
final class ArchivedStores {

  private ArchivedStores() {}

  static StorageSettings settings(Path directory, long maxBytes, long segmentBytes) {
    return StorageSettings.defaults(directory)
        .withRetention(new RetentionPolicy(Duration.ofDays(3), maxBytes))
        .withOptions(Map.of("segment-bytes", "" + segmentBytes, "ring-bytes", "" + (4 << 20)));
  }

  static ArchivedStorage open(
      StorageSettings settings, StorageContext context, ArchiveOptions options) {
    return wrap(new CommitLogStorageProvider().open(settings, context), context.time(), options);
  }

  static ArchivedStorage wrap(Storage engine, TimeSource time, ArchiveOptions options) {
    ArchivedStorage storage =
        ArchivedStorage.open(engine, options, "broker-a", time, new SecureRandom()::nextLong);
    var _ = storage.maintenance().readBy(new ToldReaders());
    return storage;
  }

  /** Runs retention and uploads until the engine waits for no further upload. */
  static void drain(ArchivedStorage storage) {
    do {
      storage.maintenance().retain();
    } while (storage.runRound(_ -> ArchiveTopicPolicy.DEFAULT));
  }

  /** Returns an in-memory store that keeps no uploaded message. */
  static ArchivedStorage withoutLocalMessages(StorageContext context, ArchiveOptions options) {
    StorageSettings settings =
        StorageSettings.defaults(Path.of("unused"))
            .withRetention(new RetentionPolicy(Duration.ofDays(3), 1));
    return wrap(InMemoryStorage.open(settings, context), context.time(), options);
  }
}
