package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.DiskFile;
import io.escrowmq.spi.storage.testkit.FaultyDisk.Call;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A file of a {@link FaultyDisk}. */
record FaultyFile(FaultyDisk disk, DiskFile real, UnsyncedSectors unsynced, int generation)
    implements DiskFile {
  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    synchronized (disk) {
      try {
        disk.count(Call.WRITE, generation);
        disk.takeSpace(Math.max(0, position + source.remaining() - real.size()));
      } catch (IOException e) {
        writeRandomPrefix(source, position);
        throw e;
      }
      unsynced.remember(real, position, source.remaining());
      real.write(source, position);
    }
  }

  /**
   * Writes a prefix of the data, of random length and without extending the file, because a failed
   * write may have written any part of its data.
   */
  private void writeRandomPrefix(ByteBuffer source, long position) throws IOException {
    long inside = real.size() - position;
    int maxLength = (int) Math.min(source.remaining(), Math.max(0, inside));
    int length = disk.randomLength(maxLength);
    ByteBuffer prefix = source.slice(source.position(), length);
    unsynced.remember(real, position, length);
    real.write(prefix, position);
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    synchronized (disk) {
      disk.count(Call.READ, generation);
      if (!disk.readsShort() || !target.hasRemaining()) {
        return real.read(target, position);
      }
      int limit = target.limit();
      target.limit(target.position() + disk.randomLength(target.remaining()));
      try {
        return real.read(target, position);
      } finally {
        target.limit(limit);
      }
    }
  }

  @Override
  public void force() throws IOException {
    synchronized (disk) {
      try {
        disk.count(Call.FORCE, generation);
      } catch (IOException e) {
        unsynced.markedCleanByFailure();
        throw e;
      }
      unsynced.forced(real.size());
    }
  }

  @Override
  public long size() throws IOException {
    synchronized (disk) {
      return real.size();
    }
  }

  @Override
  public void close() throws IOException {
    real.close();
  }
}
