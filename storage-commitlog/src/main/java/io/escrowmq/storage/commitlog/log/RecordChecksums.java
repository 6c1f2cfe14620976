package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Computes the checksums of records. Stateless. */
final class RecordChecksums {

  private RecordChecksums() {}

  /**
   * Returns the checksum of a record. The checksum excludes the queue offset, position and store
   * time, which the sequencer fills in later; recovery compares those fields with the frame header
   * instead.
   *
   * @param view a view of the buffer, whose position and limit this method may change
   */
  static int crc(ByteBuffer view, int recordAt, int length, RecordType type) {
    CRC32C crc = new CRC32C();
    int end = recordAt + length;
    int from = recordAt + FrameLayout.RECORD_LENGTH;
    if (type.isAppend()) {
      int message = recordAt + type.fixedBytes();
      int offsetAt = message + MessageFormat.QUEUE_OFFSET;
      update(crc, view, from, offsetAt);
      from = offsetAt + 2 * Long.BYTES;
      if (type != RecordType.RESTORED) {
        int flags = view.getInt(message + MessageFormat.SYSTEM_FLAG);
        int timeAt = message + MessageFormat.storeTimeAt(flags);
        update(crc, view, from, timeAt);
        from = timeAt + Long.BYTES;
      }
    }
    update(crc, view, from, end);
    return (int) crc.getValue();
  }

  /**
   * Returns the checksum of a record batch's envelope, excluding the payload and the fields that
   * the sequencer fills in. A zero-copy read can thus verify the envelope without touching the
   * payload.
   */
  static int envelopeCrc(Message envelope) {
    ByteBuffer view = envelope.bytes();
    int timeAt = MessageFormat.storeTimeAt(envelope.systemFlag());
    int payloadAt = MessageFormat.bodyLengthAt(envelope.systemFlag()) + Integer.BYTES;
    CRC32C crc = new CRC32C();
    update(crc, view, 0, MessageFormat.QUEUE_OFFSET);
    update(crc, view, MessageFormat.SYSTEM_FLAG, timeAt);
    update(crc, view, timeAt + Long.BYTES, payloadAt);
    update(crc, view, payloadAt + envelope.bodyLength(), envelope.size());
    return (int) crc.getValue();
  }

  /** Returns the checksum of a range. */
  static int crc(ByteBuffer view, int from, int to) {
    CRC32C crc = new CRC32C();
    update(crc, view, from, to);
    return (int) crc.getValue();
  }

  private static void update(CRC32C crc, ByteBuffer view, int from, int to) {
    view.limit(to).position(from);
    crc.update(view);
    view.limit(view.capacity());
  }
}
