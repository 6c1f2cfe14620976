package io.escrowmq.storage.raft.entries;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A log of contiguous entries, addressed by index, each durable once appended. After a failed write
 * the log accepts no further changes and must be reopened to find out its contents. One thread
 * modifies the log; other threads may read concurrently.
 */
public final class EntryLog implements AutoCloseable {

  private static final String SUFFIX = ".entries";

  /**
   * The maximum number of files kept for reuse. A checkpoint frees four files by default, and more
   * if it is late; writing to a new file costs about three times as much as to a used one.
   */
  private static final int MAX_SPARE_FILES = 8;

  private final Disk disk;
  private final Path directory;
  private final long fileBytes;
  private final ReadWriteLock lock = new ReentrantReadWriteLock();

  /** The files with entries, oldest first. There is always at least one. Guarded by the lock. */
  private final List<EntryFile> files = new ArrayList<>();

  private final Deque<EntryFile> spare = new ArrayDeque<>();
  private final EntryBatch batch = new EntryBatch();
  private long newestNumber;
  private int openCount;
  private volatile long first;
  private volatile long last;
  private boolean failed;

  private EntryLog(Disk disk, Path directory, long fileBytes) {
    this.disk = disk;
    this.directory = directory;
    this.fileBytes = fileBytes;
  }

  /**
   * Opens the log, or creates it starting at index 1. A file exceeds {@code fileBytes} only if it
   * holds a single larger entry.
   */
  public static EntryLog open(Disk disk, Path directory, long fileBytes) throws IOException {
    EntryLog log = new EntryLog(disk, directory, fileBytes);
    boolean open = false;
    try {
      disk.createDirectories(directory);
      log.load();
      open = true;
      return log;
    } finally {
      if (!open) {
        log.close();
      }
    }
  }

  private void load() throws IOException {
    Map<Long, EntryFile> known = new HashMap<>();
    for (Path path : paths()) {
      DiskFile file = disk.open(path);
      Optional<FileHeader> header = EntryFileScanner.header(path, file);
      EntryFile next = new EntryFile(path, file, header.orElse(FileHeader.UNUSED));
      if (header.isPresent()) {
        known.put(header.get().number(), next);
        newestNumber = Math.max(newestNumber, header.get().number());
      } else {
        spare.add(next);
      }
    }
    EntryFile newest = known.remove(newestNumber);
    if (newest == null) {
      files.add(begin(1, FileHeader.UNUSED, 1));
      first = 1;
      return;
    }
    files.add(newest);
    first = newest.header().kept();
    while (files.getFirst().header().first() > first) {
      EntryFile before = known.remove(files.getFirst().header().previous());
      if (before == null) {
        throw new IOException(
            "the file with the entries before " + files.getFirst().path() + " is missing");
      }
      files.addFirst(before);
    }
    spare.addAll(known.values());
    for (int i = 0; i < files.size() - 1; i++) {
      new EntryFileScanner(files.get(i)).readFull(files.get(i + 1).header().first() - 1);
    }
    openCount = new EntryFileScanner(newest).readNewest();
    last = newest.last();
    disk.forceDirectory(directory); // the newest file's directory entry may not be durable yet
    deleteSpares();
  }

  private List<Path> paths() throws IOException {
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(path -> path.toString().endsWith(SUFFIX)).sorted().toList();
    }
  }

  /** Returns the index of the first entry, or one more than {@link #last} if the log is empty. */
  public long first() {
    return first;
  }

  /** Returns the index of the last entry or, if the log is empty, of the last dropped entry. */
  public long last() {
    return last;
  }

  /**
   * Returns the indexes of the entries that were appended with {@link EntryData#marked}, in order.
   */
  public List<Long> marked() {
    lock.readLock().lock();
    try {
      List<Long> all = new ArrayList<>();
      for (EntryFile file : files) {
        all.removeIf(index -> index >= file.header().first()); // these entries were truncated
        all.addAll(file.marked());
      }
      all.removeIf(index -> index < first);
      return all;
    } finally {
      lock.readLock().unlock();
    }
  }

  /** Returns the entry, or null if the log does not contain it. */
  public byte @Nullable [] read(long index) throws IOException {
    lock.readLock().lock();
    try {
      if (index < first || index > last) {
        return null;
      }
      return files.get(fileOf(index)).read(index);
    } finally {
      lock.readLock().unlock();
    }
  }

  /** Returns the list position of the file that contains the entry. */
  private int fileOf(long index) {
    int at = files.size() - 1;
    while (files.get(at).header().first() > index) {
      at--;
    }
    return at;
  }

  public void append(List<EntryData> entries) throws IOException {
    applyChange(() -> {
      batch.begin(files.getLast());
      for (EntryData entryData : entries) {
        long end = batch.end() + EntryRecordHeader.recordBytes(entryData.length());
        if (end > fileBytes && batch.end() > FileHeader.PAGE_BYTES) {
          finishBatch();
          EntryFile next = begin(last + 1, files.getLast().header(), first);
          replaceFrom(files.size(), next);
          batch.begin(files.getLast());
        }
        long index = last + batch.headers().size() + 1;

        batch.add(
            files.getLast(),
            new EntryRecordHeader(
                entryData.length(), index, last, openCount, entryData.marked(), entryData.crc()),
            entryData);
      }
      finishBatch();
    });
  }

  private void finishBatch() throws IOException {
    EntryFile file = files.getLast();
    batch.sync(file);
    lock.writeLock().lock();
    try {
      batch.headers().forEach(file::add);
      last = file.last();
    } finally {
      lock.writeLock().unlock();
    }
  }

  /** Drops the entries before this index. If none remains, the next entry has this index. */
  public void dropBefore(long index) throws IOException {
    if (index > last + 1) {
      restart(index);
    } else if (index > first) {
      applyChange(() -> {
        int dropped = fileOf(Math.min(index, last));
        if (dropped > 0) {
          // Records the new first index, so that the dropped files are not reported missing when
          // the log is opened.
          files.getLast().keep(index);
        }
        lock.writeLock().lock();
        try {
          first = index;
          for (int i = 0; i < dropped; i++) {
            spare.add(files.removeFirst());
          }
        } finally {
          lock.writeLock().unlock();
        }
        deleteSpares();
      });
    }
  }

  /**
   * Drops the entries after this index. The following entries go to a new file, so that no entry
   * that may still be valid is overwritten.
   */
  public void dropAfter(long index) throws IOException {
    if (index < first) {
      restart(index + 1);
    } else if (index < last) {
      applyChange(() -> {
        int at = fileOf(index);
        replaceFrom(at + 1, begin(index + 1, files.get(at).header(), first));
        deleteSpares();
      });
    }
  }

  /** Drops all entries. The next entry has the given index. */
  public void restart(long next) throws IOException {
    applyChange(() -> {
      EntryFile file = begin(next, FileHeader.UNUSED, next);
      first = next;
      replaceFrom(0, file);
      deleteSpares();
    });
  }

  /**
   * Starts a new or reused file for the entries from the given index on. The file's header and
   * directory entry are synced before this method returns.
   */
  private EntryFile begin(long index, FileHeader previous, long kept) throws IOException {
    newestNumber++;
    EntryFile file = spare.poll();
    if (file == null) {
      Path path = directory.resolve(newestNumber + SUFFIX);
      file = new EntryFile(path, disk.open(path), FileHeader.UNUSED);
    }
    boolean begun = false;
    try {
      file.begin(newestNumber, previous, index, kept);
      disk.forceDirectory(directory);
      begun = true;
      return file;
    } finally {
      if (!begun) {
        file.close();
      }
    }
  }

  /**
   * Replaces the elements of {@link #files} from index {@code at} on with {@code file}; the
   * replaced files become spares.
   */
  private void replaceFrom(int at, EntryFile file) {
    lock.writeLock().lock();
    try {
      List<EntryFile> dropped = files.subList(at, files.size());
      spare.addAll(dropped);
      dropped.clear();
      files.add(file);
      last = file.last();
    } finally {
      lock.writeLock().unlock();
    }
  }

  private void deleteSpares() throws IOException {
    for (EntryFile file : List.copyOf(spare)) {
      // Small files are not kept for reuse. The threshold is half the size limit, because even a
      // full file may end up to one entry before the limit.
      if (spare.size() > MAX_SPARE_FILES || file.size() < fileBytes / 2) {
        spare.remove(file);
        file.close();
        Files.delete(file.path());
      }
    }
  }

  /** A modification of the log. No modification is made after one has failed. */
  @FunctionalInterface
  private interface Change {
    void make() throws IOException;
  }

  private void applyChange(Change change) throws IOException {
    if (failed) {
      throw new IOException(
          "the log in " + directory + " accepts no changes after an earlier failure");
    }
    failed = true;
    change.make();
    failed = false;
  }

  @Override
  public void close() throws IOException {
    lock.writeLock().lock();
    try {
      for (EntryFile file : files) {
        file.close();
      }
      for (EntryFile file : spare) {
        file.close();
      }
      failed = true;
    } finally {
      lock.writeLock().unlock();
    }
  }
}
