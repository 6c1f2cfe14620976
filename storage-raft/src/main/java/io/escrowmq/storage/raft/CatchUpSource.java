package io.escrowmq.storage.raft;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.commitlog.replica.LogChunk;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.format.LogChunkCodec;
import io.escrowmq.storage.raft.library.FolderTree;
import io.escrowmq.storage.raft.members.MemberCall;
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
 * Serves a shard's log, and full copies of its files, to members that are catching up. Only one
 * copy exists at a time, so a new request replaces the previous copy. An unused copy is deleted,
 * because its hard links keep the disk space of expired data in use. Thread-safe.
 */
final class CatchUpSource {

  private static final Logger log = LoggerFactory.getLogger(CatchUpSource.class);

  /** The maximum size of one response. */
  private static final int MAX_RESPONSE_BYTES = 16 << 20;

  /**
   * A copy counts as unused after this time, because an active requester fetches parts
   * continuously.
   */
  private static final Duration COPY_IDLE_TIMEOUT = Duration.ofMinutes(5);

  private final Path folder;
  private final TimeSource clock;
  private @Nullable CopyList current;
  private long copies;

  private volatile long usedNanos;

  /**
   * Whether the folder may contain a copy. Initially true, because an earlier process may have left
   * a copy behind.
   */
  private volatile boolean exists = true;

  /**
   * Creates a source that makes its copies in the folder. The folder must be in the store's file
   * system, because a copy consists of hard links.
   */
  CatchUpSource(Path folder, TimeSource clock) {
    this.folder = folder;
    this.clock = clock;
    this.usedNanos = clock.nanos() - COPY_IDLE_TIMEOUT.toNanos();
  }

  /**
   * Reads the log from the requested position. If retention has deleted that position, returns an
   * empty chunk at the log's start, which tells the caller to request a full copy.
   */
  byte[] read(ReplicaStore store, MemberCall.ReadLog call) {
    long first = store.first();
    LogChunk chunk =
        call.from() < first
            ? new LogChunk(0, 0, first, first, List.of())
            : store.read(call.from(), Math.clamp(call.bytes(), 1, MAX_RESPONSE_BYTES));
    return LogChunkCodec.encode(chunk).array();
  }

  /** Creates a copy of the store's files. */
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
      throw new IOException(
          "the copy no longer exists, because another member has requested a new one");
    }
    Long size = made.files().get(call.file());
    if (size == null || call.bytes() < 0 || call.bytes() > MAX_RESPONSE_BYTES) {
      throw new IOException("the requested part of the copy does not exist: " + call);
    }
    usedNanos = clock.nanos();
    ByteBuffer part = ByteBuffer.allocate(call.bytes());
    try (FileChannel in = FileChannel.open(folder.resolve(call.file()), StandardOpenOption.READ)) {
      while (part.hasRemaining() && in.read(part, call.offset() + part.position()) > 0) {
        // keep reading
      }
    }
    if (part.hasRemaining()) {
      throw new IOException(
          "the copied file " + call.file() + " is shorter than the requested range");
    }
    return part.array();
  }

  /** Deletes the copy if it is still the current copy. */
  synchronized void end(long copy) throws IOException {
    CopyList made = current;
    if (made != null && made.copy() == copy) {
      delete();
    }
  }

  /** Deletes the copy in the background if it has not been read for {@code COPY_IDLE_TIMEOUT}. */
  void deleteIfIdle() {
    if (exists && isUnused()) {
      var _ = Thread.ofVirtual().name("unused-copy").start(this::deleteUnused);
    }
  }

  private boolean isUnused() {
    return clock.nanos() - usedNanos >= COPY_IDLE_TIMEOUT.toNanos();
  }

  private synchronized void deleteUnused() {
    if (exists && isUnused()) {
      try {
        delete();
      } catch (IOException e) {
        usedNanos = clock.nanos();
        log.warn("failed to delete the unused copy in {}", folder, e);
      }
    }
  }

  private void delete() throws IOException {
    current = null;
    FolderTree.delete(folder);
    exists = false;
  }

  /**
   * A copy of a shard's files: its number, and the file sizes by relative path with forward
   * slashes.
   */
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
