package io.escrowmq.archive.offline;

import io.escrowmq.archive.bucket.StoredObject;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A finished backup in the bucket.
 *
 * @param series identifies the server's backup directory; the backups of a series share chunks
 */
public record ArchivedBackup(String series, Instant takenAt, String name, StoredObject inventory) {

  static final String FOLDER = "backups/inventories/";

  private static final Pattern NAME =
      Pattern.compile(FOLDER + "([0-9a-f]+)/([0-9]{1,18})-([A-Za-z0-9._-]+)");

  static String inventoryName(String series, Instant takenAt, String name) {
    return FOLDER + series + "/" + takenAt.toEpochMilli() + "-" + name;
  }

  static Optional<ArchivedBackup> of(StoredObject inventory) {
    Matcher parts = NAME.matcher(inventory.name());
    return parts.matches()
        ? Optional.of(
            new ArchivedBackup(
                parts.group(1),
                Instant.ofEpochMilli(Long.parseLong(parts.group(2))),
                parts.group(3),
                inventory))
        : Optional.empty();
  }

  /** Returns the backup's id, {@code SERIES/MILLIS-NAME}, which is unique in the bucket. */
  public String id() {
    return inventory.name().substring(FOLDER.length());
  }
}
