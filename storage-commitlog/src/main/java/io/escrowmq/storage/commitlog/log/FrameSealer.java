package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.MessageFormat;
import java.nio.ByteBuffer;

/**
 * Completes ("seals") frames with the values that the sequencer assigns: outcomes, queue offsets,
 * positions, the store time and the header checksum. Sealing moves the position and limit of {@code
 * frame}, so the sealer needs its own view of the buffer. Confined to the engine thread.
 */
public record FrameSealer(ByteBuffer frame, long storeId) {
  /** Returns a sealer of the same store for frames in another buffer. */
  public FrameSealer over(ByteBuffer otherMemory) {
    return new FrameSealer(otherMemory, storeId);
  }

  /** Writes the outcome and the queue offset of one record into the frame header. */
  public void decide(int frameAt, int index, int outcomeCode, long queueOffset) {
    frame.putLong(
        frameAt + FrameLayout.DECISIONS + index * FrameLayout.DECISION_BYTES,
        FrameLayout.decision(outcomeCode, queueOffset));
  }

  public void stampAppend(int recordAt, long queueOffset, long position, long storeTimeMs) {
    int message = recordAt + RecordType.APPEND.fixedBytes();
    int flags = frame.getInt(message + MessageFormat.SYSTEM_FLAG);
    frame.putLong(message + MessageFormat.QUEUE_OFFSET, queueOffset);
    frame.putLong(message + MessageFormat.QUEUE_OFFSET + Long.BYTES, position);
    frame.putLong(message + MessageFormat.storeTimeAt(flags), storeTimeMs);
  }

  /**
   * Writes the assigned queue and offset into the record that releases a held message, and then the
   * record's checksum. Call this even for a release that had no effect, because the encoder leaves
   * the checksum of a release unset.
   */
  public void stampRelease(int recordAt, long queueUid, long queueOffset) {
    int fields = recordAt + FrameLayout.RECORD_FIELDS;
    frame.putLong(fields + 2 * Long.BYTES, queueUid);
    frame.putLong(fields + 3 * Long.BYTES, queueOffset);
    frame.putInt(
        recordAt + FrameLayout.RECORD_CRC,
        RecordChecksums.crc(frame, recordAt, RecordType.RELEASE.fixedBytes(), RecordType.RELEASE));
  }

  /** Completes the frame header, after which the frame can be written to disk. */
  public void seal(int frameAt, int records, long position, long storeTimeMs, long durable) {
    frame.putLong(frameAt + FrameLayout.POSITION, position);
    frame.putLong(frameAt + FrameLayout.STORE_TIME, storeTimeMs);
    frame.putLong(frameAt + FrameLayout.DURABLE, durable);
    frame.putLong(frameAt + FrameLayout.STORE_ID, storeId);
    int crc =
        RecordChecksums.crc(
            frame, frameAt + FrameLayout.LENGTH, frameAt + FrameLayout.recordsAt(records));
    frame.putInt(frameAt + FrameLayout.CRC, crc);
  }

  /**
   * Encodes a padding frame, which marks the rest of the segment as unused. Only its header is
   * written.
   */
  public void pad(int frameAt, int lengthBytes, long position, long storeTimeMs) {
    frame.putInt(frameAt, FrameLayout.MAGIC);
    frame.putInt(frameAt + FrameLayout.LENGTH, lengthBytes);
    frame.put(frameAt + FrameLayout.TYPE, (byte) FrameLayout.TYPE_PAD);
    frame.put(frameAt + FrameLayout.TYPE + 1, (byte) 0);
    frame.putShort(frameAt + FrameLayout.COUNT, (short) 0);
    seal(frameAt, 0, position, storeTimeMs, 0);
  }
}
