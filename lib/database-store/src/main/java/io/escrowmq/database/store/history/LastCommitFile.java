package io.escrowmq.database.store.history;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.QueueId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.zip.CRC32;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file in the server's data directory with the counters of a recent commit and the end offsets of
 * all queues; see {@code docs/internals/formats/jdbc.md}. At startup, the file reveals whether the
 * database has lost commits while the server was stopped. The store does not depend on the file, so
 * failures are only logged. Thread-safe.
 */
public final class LastCommitFile {

  private static final Logger LOG = LoggerFactory.getLogger(LastCommitFile.class);
  private static final int VERSION = 1;

  private final Path file;
  private final String store;
  private final boolean hasDirectory;
  private CommitMark written = CommitMark.NONE;
  private boolean warned;

  /** A commit, and the end offsets that the queues had at that commit or shortly after it. */
  record Content(CommitMark mark, Map<QueueId, Long> ends) {
    static final Content EMPTY = new Content(CommitMark.NONE, Map.of());
  }

  /**
   * Derives the file's name from the store's name, without accessing the file.
   *
   * @param directory the empty path for a tool without a data directory, which uses no file
   * @param store the database and schema, without the host, which changes at a failover
   */
  public LastCommitFile(Path directory, String store) {
    UUID name = UUID.nameUUIDFromBytes(store.getBytes(StandardCharsets.UTF_8));
    this.file = directory.toAbsolutePath().resolve("last-commit-" + name);
    this.store = store;
    this.hasDirectory = !directory.toString().isEmpty();
  }

  String store() {
    return store;
  }

  synchronized Content read() {
    if (!hasDirectory || !Files.exists(file)) {
      return Content.EMPTY;
    }
    try {
      return decode(Files.readAllBytes(file));
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn(
          "{} cannot be read, so this start cannot check whether the database went back in time"
              + " while the server was stopped: {}",
          file,
          e.toString());
      return Content.EMPTY;
    }
  }

  /**
   * Replaces the file unless it has this commit already. Does nothing for a tool that opens the
   * store without a data directory.
   */
  synchronized void write(CommitMark mark, Supplier<Map<QueueId, Long>> ends) {
    Path directory = file.resolveSibling("");
    if (!hasDirectory || mark.equals(written) || !Files.isDirectory(directory.resolveSibling(""))) {
      return;
    }
    Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
    try {
      Files.createDirectories(directory);
      Files.write(temporary, encode(new Content(mark, ends.get())));
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
      written = mark;
      warned = false;
    } catch (IOException e) {
      if (!warned) {
        warned = true;
        LOG.warn(
            "{} cannot be written, so the server may not notice a database that goes back in time"
                + " while the server is stopped: {}",
            file,
            e.toString());
      }
    }
  }

  private static byte[] encode(Content content) {
    CommitMark mark = content.mark();
    ByteWriter out = new ByteWriter().int8(VERSION);
    out.int64(mark.group()).int64(mark.position()).int64(mark.version()).int64(mark.storeMs());
    content
        .ends()
        .forEach((queue, end) -> out.modifiedUtf8(queue.topic()).int32(queue.queue()).int64(end));
    return out.int32(checksum(out.toArray(), out.size())).toArray();
  }

  private static Content decode(byte[] bytes) throws IOException {
    int length = bytes.length - Integer.BYTES;
    if (length < 1 || checksum(bytes, length) != ByteBuffer.wrap(bytes).getInt(length)) {
      throw new IOException("the checksum is wrong");
    }
    ByteReader in = new ByteReader(bytes, 0, length);
    int version = in.uint8();
    if (version != VERSION) {
      throw new IOException("the version " + version + " is unknown");
    }
    CommitMark mark = new CommitMark(in.int64(), in.int64(), in.int64(), in.int64());
    Map<QueueId, Long> ends = new HashMap<>();
    while (in.hasMore()) {
      ends.put(new QueueId(in.modifiedUtf8(), in.int32()), in.int64());
    }
    return new Content(mark, ends);
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32 crc = new CRC32();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }
}
