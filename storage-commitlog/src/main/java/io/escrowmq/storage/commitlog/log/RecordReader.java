package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.storage.commitlog.coldread.ColdReadLoader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Reads single records and verifies them on every read. Thread-safe. Parks the calling thread while
 * data that is not in the page cache is loaded.
 */
public record RecordReader(LogSegments segments, ColdReadLoader coldReads) {
  /**
   * An upper bound for the size of a stored record batch: the largest payload, plus the largest
   * topic, properties and fixed fields of an envelope.
   */
  private static final int MAX_BATCH_RECORD_BYTES = 2 * RecordBatch.MAX_PAYLOAD_BYTES;

  /** The largest position to which a record length can be added without an overflow. */
  private static final long MAX_POSITION = Long.MAX_VALUE - FrameLayout.MAX_FRAME_BYTES;

  /** A log record that made a message visible: an append or a release. */
  public sealed interface MessageRecord {

    /** An appended message, with its stored queue offset, position and store time. */
    record Appended(Message message) implements MessageRecord {}

    /** The record that made a held message visible at this queue offset. */
    record Released(long queueUid, long queueOffset) implements MessageRecord {}
  }

  /**
   * Returns the message of a record, in a new writable buffer that starts with the message.
   *
   * @param offset the offset of the message in the record
   * @return empty if the segment was deleted
   * @throws StorageException.Corrupt if the checksum does not match
   */
  public Optional<ByteBuffer> message(long position, int offset, int size) {
    int length = offset + size;
    byte[] record = new byte[length];
    if (!read(position, record, length)) {
      return Optional.empty();
    }
    verify(position, record);
    return Optional.of(ByteBuffer.wrap(record).slice(offset, size));
  }

  /**
   * Reads many records, each into an array of the record's length.
   *
   * @return the number of records read; fewer than requested if the segment of the next record was
   *     deleted
   * @throws StorageException.Corrupt if a checksum does not match
   */
  public int fill(long[] positions, byte[][] records) {
    for (int i = 0; i < positions.length; i++) {
      coldReads.load(positions[i], records[i].length);
    }
    int read;
    try {
      read = segments.read(positions, records);
    } catch (IOException | InternalError e) {
      throw unreadable("the records from log position " + positions[0] + " on", e);
    }
    for (int i = 0; i < read; i++) {
      verify(positions[i], records[i]);
    }
    return read;
  }

  private static void verify(long position, byte[] record) {
    if (FrameDecoder.validRecord(ByteBuffer.wrap(record), 0, 0, record.length) != record.length) {
      throw damaged(position, record.length);
    }
  }

  /**
   * Returns the append or release record at a position, or empty if there is no valid one. The
   * position may be any value.
   */
  public Optional<MessageRecord> at(long position) {
    int length =
        announcedLength(
            position,
            type ->
                (type.isAppend() && type != RecordType.RECORD_BATCH) || type == RecordType.RELEASE);
    if (length < 0 || !isPlausible(position, length)) {
      return Optional.empty();
    }
    byte[] record = new byte[length];
    if (!read(position, record, length)) {
      return Optional.empty();
    }
    ByteBuffer view = ByteBuffer.wrap(record);
    if (FrameDecoder.validRecord(view, 0, 0, length) != length) {
      return Optional.empty();
    }
    return found(view, length);
  }

  /**
   * Returns whether the bytes at the position look like a record: they have the length of a release
   * record, or contain a message stamped with this position. The check avoids a read of many
   * megabytes when arbitrary bytes are taken for a length.
   */
  private boolean isPlausible(long position, int length) {
    int positionAt = RecordType.APPEND.fixedBytes() + MessageFormat.POSITION;
    byte[] start = new byte[positionAt + Long.BYTES];
    return length == RecordType.RELEASE.fixedBytes()
        || (read(position, start, start.length)
            && ByteBuffer.wrap(start).getLong(positionAt) == position);
  }

  /**
   * Returns the record batch whose record starts at a position, or empty if there is no valid one.
   * The position may be any value. A message body can imitate a record, so only the queue index
   * proves that the batch was stored.
   */
  public Optional<RecordBatch> batchAt(long position) {
    int length = announcedLength(position, type -> type == RecordType.RECORD_BATCH);
    if (length < 0 || length > MAX_BATCH_RECORD_BYTES) {
      return Optional.empty();
    }
    byte[] record = new byte[length];
    ByteBuffer view = ByteBuffer.wrap(record);
    if (!read(position, record, length) || FrameDecoder.validRecord(view, 0, 0, length) != length) {
      return Optional.empty();
    }
    int offset = RecordType.RECORD_BATCH.fixedBytes();
    try {
      Message envelope = Message.wrapRecordBatch(view.slice(offset, length - offset));
      QueueId _ = envelope.queueId();
      return Optional.of(RecordBatch.of(envelope));
    } catch (IllegalArgumentException imitation) {
      // The engine stores only valid record batches, so these bytes must be part of a message body
      // that only looks like one.
      return Optional.empty();
    }
  }

  /**
   * Returns the position of the next record, if the record at the given position looks like an
   * append.
   */
  public OptionalLong positionAfterAppend(long position) {
    int length = announcedLength(position, type -> type == RecordType.APPEND);
    return length < 0
        ? OptionalLong.empty()
        : OptionalLong.of(position + FrameLayout.recordAligned(length));
  }

  /**
   * Returns the unverified length in the record header at a position, or -1 if the header cannot be
   * of a wanted type.
   */
  private int announcedLength(long position, Predicate<RecordType> wanted) {
    byte[] header = new byte[FrameLayout.RECORD_FIELDS];
    if (position <= 0
        || position > MAX_POSITION
        || position % Long.BYTES != 0
        || !read(position, header, header.length)) {
      return -1;
    }
    int code = header[FrameLayout.RECORD_TYPE];
    int length = ByteBuffer.wrap(header).getInt(FrameLayout.RECORD_LENGTH);
    boolean possible = length >= FrameLayout.RECORD_FIELDS && length <= FrameLayout.MAX_FRAME_BYTES;
    return possible && RecordType.isCode(code) && wanted.test(RecordType.ofCode(code))
        ? length
        : -1;
  }

  private static Optional<MessageRecord> found(ByteBuffer record, int length) {
    RecordType type = RecordType.ofCode(record.get(FrameLayout.RECORD_TYPE));
    int fields = FrameLayout.RECORD_FIELDS;
    if (type.isAppend()) {
      int offset = type.fixedBytes();
      return Optional.of(
          new MessageRecord.Appended(Message.wrap(record.slice(offset, length - offset))));
    }
    if (type == RecordType.RELEASE) {
      return Optional.of(
          new MessageRecord.Released(
              record.getLong(fields + 2 * Long.BYTES), record.getLong(fields + 3 * Long.BYTES)));
    }
    return Optional.empty();
  }

  private boolean read(long position, byte[] target, int length) {
    coldReads.loadUnthrottled(position, length);
    try {
      return segments.read(position, target, 0, length);
    } catch (IOException | InternalError e) {
      throw unreadable(length + " bytes at log position " + position, e);
    }
  }

  /** Returns the error for an I/O failure while the described data was read. */
  public static StorageException unreadable(String description, Throwable cause) {
    return StorageException.retriable(
        "cannot read " + description + ": " + cause.getMessage(),
        "Check the device that holds the data directory.",
        cause);
  }

  static StorageException.Corrupt damaged(long position, int length) {
    return new StorageException.Corrupt(
        "the record at log positions %s to %s does not match its checksum"
            .formatted(position, position + length));
  }
}
