package io.escrowmq.rocksdb.files;

import io.escrowmq.spi.storage.StorageOption;

/** The settings that all file-based engines share. */
public final class FileStoreOptions {

  public static final StorageOption RETENTION_INTERVAL =
      StorageOption.number(
          "retention-interval-ms",
          60_000,
          "Interval between two retention runs, in milliseconds; 0 for none.");

  public static final StorageOption DISK_EXPIRE =
      StorageOption.number(
          "disk-expire-percent",
          85,
          "Disk use in percent at which the oldest messages are deleted early, if every consumer"
              + " group has read them.");

  public static final StorageOption DISK_READ_ONLY =
      StorageOption.number(
          "disk-read-only-percent",
          95,
          "Disk use in percent at which no messages are written, and decisions and offsets only if"
              + " the store need not grow for them.");

  private FileStoreOptions() {}
}
