package io.escrowmq.storage.raft;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.commitlog.replica.LogPiece;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.library.FolderTree;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves a shard's log, and one copy of its files at a time: whoever asks last has it. An unused
 * copy is deleted, because it keeps the room of what expires meanwhile. Thread-safe.
 */
final class LogRanges {

  private static final Logger log = LoggerFactory.getLogger(LogRanges.class);

  /** Nobody gets more at once. */
  private static final int MOST_BYTES = 16 << 20;

  /** Whoever fetches a copy asks for a part every moment. */
  private static final Duration UNUSED = Duration.ofMinutes(5);

  private final Path folder;
  private final TimeSource clock;
  private @Nullable CopyList current;
  private long copies;

  private volatile long usedNanos;

  /** An earlier process may have left one. */
  private volatile boolean exists = true;

  /** The folder is for the copy, in the file system of the store. */
  LogRanges(Path folder, TimeSource clock) {
    this.folder = folder;
    this.clock = clock;
    this.usedNanos = clock.nanos() - UNUSED.toNanos();
  }

  /** The log from there on; an empty piece where the log begins if that is later. */
  byte[] read(ReplicaStore store, MemberCall.ReadLog call) {
    long first = store.first();
    ByteBuffer piece =
        PieceCodec.encode(
            call.from() < first
                ? new LogPiece(0, 0, first, first, List.of())
                : store.read(call.from(), Math.clamp(call.bytes(), 1, MOST_BYTES)));
    byte[] bytes = new byte[piece.remaining()];
    piece.get(bytes);
    return bytes;
  }

  /** Makes a copy. */
  synchronized CopyList begin(ReplicaStore store) throws IOException {
    delete();
    try {
      var _ = store.snapshots().write(folder);
      copies++;
      CopyList made = new CopyList(copies, FolderTree.sizes(folder));
      current = made;
      return made;
    } finally {
      usedNanos = clock.nanos();
      exists = true;
    }
  }

  synchronized byte[] read(MemberCall.ReadCopy call) throws IOException {
    CopyList made = current;
    if (made == null || made.copy() != call.copy()) {
      throw new IOException("that copy is gone, another member has asked for one");
    }
    Long size = made.files().get(call.file());
    if (size == null || call.bytes() < 0 || call.bytes() > MOST_BYTES) {
      throw new IOException("there is no such part of the copy: " + call);
    }
    usedNanos = clock.nanos();
    ByteBuffer part = ByteBuffer.allocate(call.bytes());
    try (FileChannel in = FileChannel.open(folder.resolve(call.file()), StandardOpenOption.READ)) {
      while (part.hasRemaining() && in.read(part, call.offset() + part.position()) > 0) {
        // reads on
      }
    }
    if (part.hasRemaining()) {
      throw new IOException("the copied file " + call.file() + " is shorter than it was");
    }
    return part.array();
  }

  /** Deletes the copy if it is still the one. */
  synchronized void end(long copy) throws IOException {
    CopyList made = current;
    if (made != null && made.copy() == copy) {
      delete();
    }
  }

  /** Deletes a copy that nobody has read from for long; returns at once. */
  void endUnused() {
    if (exists && isUnused()) {
      var _ = Thread.ofVirtual().name("unused-copy").start(this::deleteUnused);
    }
  }

  private boolean isUnused() {
    return clock.nanos() - usedNanos >= UNUSED.toNanos();
  }

  private synchronized void deleteUnused() {
    if (exists && isUnused()) {
      try {
        delete();
      } catch (IOException e) {
        usedNanos = clock.nanos();
        log.warn("the copy in {} is not needed any more and cannot be deleted", folder, e);
      }
    }
  }

  private void delete() throws IOException {
    current = null;
    FolderTree.delete(folder);
    exists = false;
  }

  /** A copy of a shard's files: its number, and their sizes by path, relative and with slashes. */
  record CopyList(long copy, Map<String, Long> files) {

    CopyList {
      files = Map.copyOf(files);
    }

    byte[] encode() {
      ByteWriter out = new ByteWriter().int64(copy).int32(files.size());
      files.forEach((path, size) -> out.modifiedUtf8(path).int64(size));
      return out.toArray();
    }

    static CopyList decode(byte[] bytes) throws IOException {
      return MemberCall.decode(bytes, CopyList::read);
    }

    private static CopyList read(ByteReader in) {
      long copy = in.int64();
      Map<String, Long> files = new TreeMap<>();
      for (int left = in.int32(); left > 0; left--) {
        files.put(in.modifiedUtf8(), in.int64());
      }
      return new CopyList(copy, files);
    }
  }
}
