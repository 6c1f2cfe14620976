package io.escrowmq.archive.catalog;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import java.time.Duration;
import java.util.List;

/**
 * Stores the archive's retention, so that one start with a mistyped or lost setting does not expire
 * years of messages. Stateless.
 */
public final class MaxAgeRow {
  private static final Bytes KEY = Bytes.utf8("max-age");

  private MaxAgeRow() {}

  /**
   * Stores the retention with which the server is starting. Blocks.
   *
   * @throws StorageException if the retention is shorter than the stored one, and {@code
   *     mayShorten} is false
   */
  public static void update(Storage engine, Duration maxAge, boolean mayShorten) {
    long seconds = maxAge.toSeconds();
    long storedSeconds =
        engine
            .tables()
            .get(ArchiveIdentityRow.TABLE, KEY)
            .map(row ->
                ByteReader.ofRow("the archive's retention", row.value().toArray())
                    .version(1)
                    .number())
            .orElse(0L);
    if (seconds < storedSeconds && !mayShorten) {
      throw StorageException.refused(
          "escrowmq.archive.max-age fell from %s to %s, which expires older archived messages for good"
              .formatted(asSetting(storedSeconds), asSetting(seconds)),
          "Restore the setting, or confirm it with escrowmq.archive.confirm-max-age="
              + asSetting(seconds)
              + ".");
    }
    if (seconds != storedSeconds) {
      Bytes value = Bytes.wrap(new ByteWriter().number(1).number(seconds).toArray());
      ArchiveCatalog.write(engine, List.of(new Mutation.Put(ArchiveIdentityRow.TABLE, KEY, value)));
    }
  }

  private static String asSetting(long seconds) {
    long day = Duration.ofDays(1).toSeconds();
    return seconds % day == 0 ? seconds / day + "d" : seconds + "s";
  }
}
