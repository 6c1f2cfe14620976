package io.escrowmq.archive.format;

import io.escrowmq.codec.ZlibCodec;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** A block before its compression. Owns its bytes, so any thread can compress it. Immutable. */
public final class PlainBlock {

  private final byte[] bytes;
  private final List<Message> records = new ArrayList<>();

  /**
   * Copies consecutive messages or record batches of one queue.
   *
   * @throws StorageException.Corrupt if a record batch does not match its checksum
   */
  public PlainBlock(List<Message> source) {
    bytes = new byte[source.stream().mapToInt(Message::size).sum()];
    int at = 0;
    for (Message record : source) {
      record.bytes().get(bytes, at, record.size());
      ByteBuffer copy = ByteBuffer.wrap(bytes, at, record.size());
      records.add(
          record.isRecordBatch()
              ? RecordBatch.verified(Message.wrapRecordBatch(copy)).envelope()
              : Message.wrap(copy));
      at += record.size();
    }
  }

  public int sizeBytes() {
    return bytes.length;
  }

  /** Returns the offset after the last message. */
  public long endOffset() {
    return MessageBlock.endOffset(records.getLast());
  }

  public long lastStoreMs() {
    return records.getLast().storeTimeMs();
  }

  /** Compresses the block and hashes its keys. Calls {@code yieldPoint} many times meanwhile. */
  public CompressedBlock compress(Runnable yieldPoint) {
    KeyTable keys = new KeyTable();
    records.forEach(keys::add);
    byte[] stored = ZlibCodec.compressInSlices(bytes, yieldPoint);
    Message first = records.getFirst();
    return new CompressedBlock(
        new BlockEntry(
            first.queue(),
            first.queueOffset(),
            endOffset(),
            first.storeTimeMs(),
            lastStoreMs(),
            0,
            stored.length,
            bytes.length,
            ObjectChecksums.crc32c(stored, 0, stored.length)),
        stored,
        keys);
  }
}
