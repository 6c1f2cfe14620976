package io.escrowmq.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.catalog.ArchiveCatalog;
import io.escrowmq.archive.catalog.ObjectRow;
import io.escrowmq.archive.catalog.TopicRow;
import io.escrowmq.archive.catalog.UploadMark;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.commitlog.CommitLogStorageProvider;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Prints the time to open a store with a million objects, beside a store with one. */
@Tag("campaign")
final class ArchiveStartIT {
  private static final TimeSource TIME = TimeSource.system();

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(ints = {1, 1_000_000})
  void allObjectsAreKnownAfterAStart(int objects) {
    StorageSettings settings = ArchivedStores.settings(directory, Long.MAX_VALUE, 16 << 20);
    try (Storage engine = new CommitLogStorageProvider().open(settings, StorageContext.system())) {
      ArchiveCatalog catalog = ArchiveCatalog.open(engine, _ -> true, () -> 1);
      while (catalog.topic("orders").nextNumber() < objects) {
        TopicRow topic = catalog.topic("orders");
        List<Mutation> rows = new ArrayList<>();
        while (rows.size() < Math.min(objects, 1000)) {
          long number = topic.nextNumber();
          ObjectRow row =
              new ObjectRow(
                  new ObjectName(number, 1, 1),
                  "",
                  1,
                  Bytes.wrap(new byte[32]),
                  0,
                  0,
                  0,
                  ObjectRow.IN_USE,
                  Map.of(0, new UploadMark(number + 1, 0)));
          rows.add(row.put("orders"));
          topic = topic.with(row);
        }
        catalog.update(catalog.topic("orders"), topic, rows);
      }
    }
    long startMs = TIME.steadyMs();
    try (ArchivedStorage storage =
        ArchivedStores.open(
            settings,
            StorageContext.system(),
            ArchiveFixture.options(new FaultyBucket(), ObjectLock.Mode.OFF, "*"))) {
      System.out.printf(
          "archive: start with %d rows in %d ms%n", objects, TIME.steadyMs() - startMs);
      assertThat(storage.maintenance().statistics())
          .containsEntry("archive-objects", (long) objects);
    }
  }
}
