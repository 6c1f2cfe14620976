package io.escrowmq.storage.commitlog.log;

import java.nio.ByteBuffer;

/**
 * The form in which one segment stores its frames. A new segment stores them unchanged.
 *
 * <p>A recycled segment still contains old frames, records and message bodies. Two fields of each
 * new frame are changed so that the old data cannot be mistaken for new data. The header checksum
 * is XORed with the segment's salt, a random number chosen after the old data was written, so old
 * bytes do not form a valid header. The magic is replaced by a digest of the records' checksums,
 * which detects an intact old record that a torn write has left inside the frame.
 *
 * @param salt 0 if the segment is not recycled
 */
record SegmentFrameCodec(long storeId, int salt) {

  /**
   * The multiplier of the digest. It is odd, so that changing any one record's checksum changes the
   * digest.
   */
  private static final int MULTIPLIER = 0x9E3779B1;

  boolean isRecycled() {
    return salt != 0;
  }

  /** See {@link FrameDecoder#claimedLength}. */
  int claimedLength(ByteBuffer view, int at, long position) {
    return isRecycled()
        ? FrameDecoder.claimedLengthIgnoringMagic(view, at, position, storeId)
        : FrameDecoder.claimedLength(view, at, position, storeId);
  }

  /** See {@link FrameDecoder#headerValid}. */
  boolean headerValid(ByteBuffer view, int at, int available) {
    return FrameDecoder.headerValid(view, at, available, salt);
  }

  /**
   * Returns whether the frame's records were written together with its header, rather than left
   * over from the file's earlier use. The header must be valid.
   */
  boolean recordsBelong(ByteBuffer view, int at, int length) {
    return !isRecycled() || view.getInt(at) == digest(view, at, length);
  }

  /**
   * Converts complete frames, from the buffer's position to its limit, to the stored form of a
   * recycled segment. Returns whether the last one is a padding frame.
   */
  boolean toStoredForm(ByteBuffer frames) {
    boolean pad = false;
    int at = frames.position();
    while (at < frames.limit()) {
      pad = FrameDecoder.isPad(frames, at);
      int length = pad ? FrameLayout.ALIGNMENT : frames.getInt(at + FrameLayout.LENGTH);
      if (frames.getInt(at) != FrameLayout.MAGIC || length < FrameLayout.ALIGNMENT) {
        throw new IllegalArgumentException("no frame starts at byte " + at + " of the write");
      }
      frames.putInt(at, digest(frames, at, length));
      frames.putInt(at + FrameLayout.CRC, frames.getInt(at + FrameLayout.CRC) ^ salt);
      at += length;
    }
    return pad;
  }

  /**
   * Converts a stored frame back to the form that is replicated: with the magic number, and with an
   * unsalted header checksum.
   */
  void toSealedForm(ByteBuffer view, int at) {
    view.putInt(at, FrameLayout.MAGIC);
    view.putInt(at + FrameLayout.CRC, view.getInt(at + FrameLayout.CRC) ^ salt);
  }

  /**
   * Combines the checksums of the frame's records into one value. Stops at a record with an invalid
   * length, because the decoder rejects such a frame anyway.
   */
  private int digest(ByteBuffer view, int at, int length) {
    int count = view.getShort(at + FrameLayout.COUNT);
    int digest = salt;
    int recordAt = FrameLayout.recordsAt(count);
    for (int i = 0; i < count && recordAt + FrameLayout.RECORD_FIELDS <= length; i++) {
      digest = digest * MULTIPLIER + view.getInt(at + recordAt + FrameLayout.RECORD_CRC);
      int recordLength = view.getInt(at + recordAt + FrameLayout.RECORD_LENGTH);
      if (recordLength < 0 || recordLength > length - recordAt) {
        break;
      }
      recordAt += FrameLayout.recordAligned(recordLength);
    }
    return digest;
  }
}
