package io.escrowmq.storage.raft.entries;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Entries that are written to a file together and synced once. */
final class EntryBatch {

  /** Holds a full log chunk, which is somewhat larger than 1 MiB. */
  private static final int BUFFER_BYTES = 1280 * 1024;

  private final List<EntryRecordHeader> heads = new ArrayList<>();
  private ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
  private long position;

  /** Clears the batch and positions it at the end of the file. */
  void begin(EntryFile file) {
    heads.clear();
    buffer.clear();
    position = file.end();
  }

  /** Returns the entries' record headers, in order. */
  List<EntryRecordHeader> heads() {
    return heads;
  }

  /** Returns the file position after the entries. */
  long end() {
    return position + buffer.position();
  }

  void add(EntryFile file, EntryRecordHeader head, EntryData data) throws IOException {
    long needed = head.recordBytes();
    if (needed > buffer.remaining()) {
      write(file);
      if (needed > buffer.capacity()) {
        buffer = ByteBuffer.allocateDirect(Math.toIntExact(needed));
      }
    }
    long end = buffer.position() + needed;
    head.encode(file.header().number(), buffer);
    buffer.put(data.bytes()).put(data.suffix().duplicate());
    while (buffer.position() < end) {
      buffer.put((byte) 0);
    }
    heads.add(head);
  }

  /** Writes the entries and makes them durable. */
  void sync(EntryFile file) throws IOException {
    write(file);
    file.force();
  }

  private void write(EntryFile file) throws IOException {
    long end = end();
    file.write(buffer.flip(), position);
    buffer.clear();
    position = end;
  }
}
