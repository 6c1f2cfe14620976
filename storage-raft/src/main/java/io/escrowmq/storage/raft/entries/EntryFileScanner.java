package io.escrowmq.storage.raft.entries;

import io.escrowmq.spi.storage.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Recovers the entries of a file. */
final class EntryFileScanner {

  private static final int WINDOW_BYTES = 64 * 1024;
  private static final int ALIGNMENT = 8;

  private final EntryFile file;
  private final ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES).limit(0);
  private long windowAt;

  EntryFileScanner(EntryFile file) {
    this.file = file;
  }

  /**
   * Returns a file's header, or empty if the file was never started. Throws if the file was started
   * and its header is corrupt.
   */
  static Optional<FileHeader> header(Path path, DiskFile file) throws IOException {
    ByteBuffer start = ByteBuffer.allocate(FileHeader.PAGE_BYTES + EntryRecordHeader.BYTES);
    file.readWhole(start, 0);
    Optional<FileHeader> header = FileHeader.decode(start.flip());
    if (header.isEmpty()) {
      // Any record data means that the header is damaged, because records are written only after
      // the header is durable.
      for (int at = FileHeader.PAGE_BYTES; at < start.limit(); at++) {
        if (start.get(at) != 0) {
          throw new IOException("the header of " + path + " is damaged");
        }
      }
    }
    return header;
  }

  /**
   * Recovers the entries of a file that has a successor. All entries up to the given last index
   * were synced.
   */
  void readFull(long last) throws IOException {
    while (file.last() < last) {
      EntryRecordHeader head = head(file.end());
      if (head == null || head.index() != file.last() + 1) {
        throw damaged();
      }
      file.add(head);
    }
  }

  /**
   * Recovers the entries of the newest file, and returns the open count to write into subsequent
   * records (see {@link EntryRecordHeader}). The intact records of an interrupted write are kept,
   * and are rewritten and synced because they may exist only in the page cache. Throws if a synced
   * entry is corrupt.
   */
  int readNewest() throws IOException {
    EntryRecordHeader last = null;
    EntryRecordHeader head = head(file.end());
    while (head != null && follows(head, last) && isIntact(head)) {
      file.add(head);
      last = head;
      head = head(file.end());
    }
    int openCount = last == null ? 0 : last.openCount();
    openCount = Math.max(openCount, maxOpenCountAfterEnd());
    file.writeHeader();
    if (last != null) {
      rewriteFrom(Math.max(file.header().first(), last.synced() + 1));
    }
    file.force();
    return openCount + 1;
  }

  private boolean follows(EntryRecordHeader head, @Nullable EntryRecordHeader last) {
    return head.index() == file.last() + 1
        && (last == null || head.openCount() >= last.openCount());
  }

  /** Returns the record header at the position, or null if there is none. */
  private @Nullable EntryRecordHeader head(long position) throws IOException {
    return fill(position, EntryRecordHeader.BYTES)
        ? EntryRecordHeader.decode(file.header().number(), window, (int) (position - windowAt))
        : null;
  }

  private boolean isIntact(EntryRecordHeader head) throws IOException {
    CRC32C crc = new CRC32C();
    long at = file.end() + EntryRecordHeader.BYTES;
    long end = at + head.length();
    while (at < end) {
      if (!fill(at, 1)) {
        return false;
      }
      ByteBuffer part = window.duplicate().position((int) (at - windowAt));
      part.limit((int) Math.min(part.limit(), part.position() + end - at));
      at += part.remaining();
      crc.update(part);
    }
    return (int) crc.getValue() == head.bodyCrc();
  }

  /**
   * Returns the highest open count among the records after the last intact record, or 0 if there
   * are none. Throws if one of those records shows that more entries were synced than were found.
   */
  private int maxOpenCountAfterEnd() throws IOException {
    int newest = 0;
    long last = file.last();
    for (long at = file.end(); fill(at, EntryRecordHeader.BYTES); at += ALIGNMENT) {
      if (EntryRecordHeader.index(window, (int) (at - windowAt)) > last) {
        EntryRecordHeader head = head(at);
        if (head != null && head.synced() > last) {
          throw damaged();
        }
        newest = Math.max(newest, head == null ? 0 : head.openCount());
      }
    }
    return newest;
  }

  private void rewriteFrom(long index) throws IOException {
    for (long at = index > file.last() ? file.end() : file.position(index); at < file.end(); ) {
      if (!fill(at, 1)) {
        throw damaged();
      }
      ByteBuffer part = window.duplicate().position((int) (at - windowAt));
      part.limit((int) Math.min(part.limit(), part.position() + file.end() - at));
      int length = part.remaining();
      file.write(part, at);
      at += length;
    }
  }

  /**
   * Loads the given number of bytes from the position into the window. Returns false if the file
   * ends earlier.
   */
  private boolean fill(long position, int bytes) throws IOException {
    if (position >= windowAt && position + bytes <= windowAt + window.limit()) {
      return true;
    }
    windowAt = position;
    window.clear();
    file.file().readWhole(window, position);
    window.flip();
    return window.limit() >= bytes;
  }

  private IOException damaged() {
    return new IOException(
        file.path()
            + " is damaged after entry "
            + file.last()
            + ", although later entries had been synced");
  }
}
