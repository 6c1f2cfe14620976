package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.nio.file.Path;

/** Puts a member's commitlog on a test's disk, and leaves its Raft files on the real disk. */
record StoreOnlyDisk(Disk storeDisk) implements Disk {

  static StorageContext of(TimeSource time, Disk disk) {
    return new StorageContext(time, disk.equals(Disk.real()) ? disk : new StoreOnlyDisk(disk));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return diskOf(file).open(file);
  }

  @Override
  public void rename(Path file, Path newName) throws IOException {
    diskOf(file).rename(file, newName);
  }

  @Override
  public void forceDirectory(Path directory) throws IOException {
    diskOf(directory).forceDirectory(directory);
  }

  @Override
  public long usableBytes(Path directory) throws IOException {
    return storeDisk.usableBytes(directory);
  }

  @Override
  public long totalBytes(Path directory) throws IOException {
    return storeDisk.totalBytes(directory);
  }

  private Disk diskOf(Path path) {
    return path.toString().contains("/agreement") ? Disk.real() : storeDisk;
  }
}
