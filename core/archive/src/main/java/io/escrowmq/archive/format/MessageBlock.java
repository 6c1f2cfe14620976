package io.escrowmq.archive.format;

import io.escrowmq.codec.ZlibCodec;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A decompressed block: consecutive messages and record batches of one queue. Immutable. */
public record MessageBlock(BlockEntry entry, List<Message> records) {

  /** Verifies and decodes the block that starts at {@code from}. */
  static MessageBlock decode(BlockEntry entry, byte[] bytes, int from) {
    if (ObjectChecksums.crc32c(bytes, from, entry.storedBytes()) != entry.crc()) {
      throw new IllegalArgumentException(
          "the block with the offsets %s to %s of queue %s does not match its checksum"
              .formatted(entry.firstOffset(), entry.endOffset() - 1, entry.queue()));
    }
    ByteBuffer plain =
        ByteBuffer.wrap(
            ZlibCodec.decompress(
                ByteBuffer.wrap(bytes, from, entry.storedBytes()), entry.plainBytes()));
    List<Message> records = new ArrayList<>();
    long next = entry.firstOffset();
    for (int at = 0; at < plain.limit(); at += records.getLast().size()) {
      ByteBuffer slice = plain.slice(at, plain.getInt(at));
      Message record =
          slice.getInt(MessageFormat.MAGIC) == MessageFormat.MAGIC_RECORD_BATCH
              ? Message.wrapRecordBatch(slice)
              : Message.wrap(slice);
      if (record.queueOffset() != next || record.queue() != entry.queue()) {
        throw new IllegalArgumentException("a block lacks the offset " + next);
      }
      records.add(record);
      next = endOffset(record);
    }
    if (next != entry.endOffset()) {
      throw new IllegalArgumentException("a block ends at the offset " + next);
    }
    return new MessageBlock(entry, List.copyOf(records));
  }

  /** Returns the offset after the last message of a record. */
  public static long endOffset(Message record) {
    return record.queueOffset() + RecordBatch.messageCount(record);
  }

  /** Returns the entries of a record batch, or the single message. */
  public static List<Message> unpack(Message record) {
    return record.isRecordBatch() ? RecordBatch.verified(record).unpack() : List.of(record);
  }

  /** Returns all messages, with the record batches unpacked. */
  public Stream<Message> messages() {
    return records.stream().flatMap(record -> unpack(record).stream());
  }

  /**
   * Returns the messages from {@code fromOffset} on, up to the limits but at least one. The offset
   * must lie within the block.
   *
   * @param envelopes whether record batches are returned whole
   */
  public List<Message> read(long fromOffset, ReadLimits limits, boolean envelopes) {
    List<Message> found = new ArrayList<>();
    long end = fromOffset + limits.maxMessages();
    long bytes = 0;
    for (Message record : records) {
      if (record.queueOffset() >= end) {
        break;
      }
      for (Message message : slice(record, fromOffset, end, envelopes)) {
        bytes += message.size();
        if (bytes > limits.maxBytes() && !found.isEmpty()) {
          return found;
        }
        // The message is copied, because a view would keep the whole block in memory after the
        // block's eviction from the cache.
        found.add(message.copy());
      }
    }
    return found;
  }

  private static List<Message> slice(Message record, long from, long end, boolean envelopes) {
    if (endOffset(record) <= from) {
      return List.of();
    }
    if (envelopes || !record.isRecordBatch()) {
      return List.of(record);
    }
    RecordBatch batch = RecordBatch.of(record);
    long base = record.queueOffset();
    return batch.unpack(
        (int) Math.max(0, from - base), (int) Math.min(batch.count(), end - base), Long.MAX_VALUE);
  }

  /** Returns the first offset that was stored at or after the time, or the block's end. */
  public long offsetAt(long timeMs) {
    return records.stream()
        .filter(record -> record.storeTimeMs() >= timeMs)
        .mapToLong(Message::queueOffset)
        .findFirst()
        .orElse(entry.endOffset());
  }

  /**
   * Returns the message that had this log position in the storage engine, if the block contains it.
   */
  public Optional<Message> at(long position) {
    if (position < records.getFirst().position()
        || position >= records.getLast().position() + RecordBatch.MAX_ENTRIES) {
      return Optional.empty();
    }
    for (Message record : records) {
      long index = position - record.position();
      if (index >= 0 && index < RecordBatch.messageCount(record)) {
        return Optional.of(unpack(record).get((int) index).copy());
      }
    }
    return Optional.empty();
  }
}
