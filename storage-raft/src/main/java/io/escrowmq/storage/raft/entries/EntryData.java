package io.escrowmq.storage.raft.entries;

import io.escrowmq.codec.HashFunctions;
import java.nio.ByteBuffer;

/**
 * The content of a Raft entry, which must not be modified. {@code marked} is set for a
 * configuration entry, so that {@link EntryLog#marked} finds it without reading all entries. The
 * content is {@code bytes} followed by the remaining bytes of {@code suffix}, so that a large
 * payload need not be copied behind its header.
 */
@SuppressWarnings("ArrayRecordComponent") // Entries are never compared.
public record EntryData(byte[] bytes, ByteBuffer suffix, boolean marked) {

  public EntryData(byte[] bytes, boolean marked) {
    this(bytes, ByteBuffer.allocate(0), marked);
  }

  int length() {
    return bytes.length + suffix.remaining();
  }

  int crc() {
    return HashFunctions.crc32c(ByteBuffer.wrap(bytes), suffix.duplicate());
  }
}
