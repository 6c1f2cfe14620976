package io.escrowmq.archive.offline;

import io.escrowmq.archive.format.ObjectChecksums;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.ZlibCodec;
import io.escrowmq.spi.storage.Bytes;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The files of a backup in the bucket, each as a list of chunks. */
record BackupInventory(List<FileEntry> files) {

  static final int MAX_CHUNK_BYTES = 4 << 20;

  /** A file, named by its path within the backup's folder. */
  record FileEntry(String path, List<Chunk> chunks) {}

  /** A part of a file, named by the SHA-256 of its uncompressed bytes. */
  record Chunk(Bytes sha256, int sizeBytes) {

    /** Decompresses an object. Throws {@link IllegalArgumentException} if it is not this chunk. */
    byte[] decode(byte[] stored) {
      byte[] plain = ZlibCodec.decompress(ByteBuffer.wrap(stored), sizeBytes);
      if (!ObjectChecksums.sha256(plain).equals(sha256)) {
        throw new IllegalArgumentException("the chunk does not match its SHA-256");
      }
      return plain;
    }
  }

  Stream<Chunk> chunks() {
    return files.stream().flatMap(file -> file.chunks().stream());
  }

  byte[] encode() {
    byte[] body =
        new ByteWriter()
            .list(
                files,
                (file, out) ->
                    out.text(file.path())
                        .list(
                            file.chunks(),
                            (chunk, to) ->
                                to.bytes(chunk.sha256().toArray()).number(chunk.sizeBytes())))
            .toArray();
    return new ByteWriter()
        .number(1)
        .bytes(ObjectChecksums.sha256(body).toArray())
        .raw(body)
        .toArray();
  }

  /** Throws {@link IllegalArgumentException} if the bytes are no valid inventory. */
  static BackupInventory decode(byte[] bytes) {
    ByteReader header = new ByteReader(bytes).version(1);
    Bytes expected = Bytes.wrap(header.bytes());
    byte[] body = header.rest();
    if (!ObjectChecksums.sha256(body).equals(expected)) {
      throw new IllegalArgumentException("the inventory does not match its checksum");
    }
    return new BackupInventory(
        new ByteReader(body)
            .list(file ->
                new FileEntry(
                    requireRelative(file.text()),
                    file.list(chunk ->
                        new Chunk(Bytes.wrap(chunk.bytes()), chunk.between(1, MAX_CHUNK_BYTES))))));
  }

  private static String requireRelative(String name) {
    Path path = Path.of(name).normalize();
    if (path.isAbsolute() || path.startsWith("..")) {
      throw new IllegalArgumentException("the inventory lists a file outside the backup");
    }
    return name;
  }
}
