package io.escrowmq.spi.storage.batch;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.MessageProperties;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.zip.Deflater;

/**
 * Encodes the payload of one record batch. {@link
 * io.escrowmq.spi.storage.MessageBuilder#buildRecordBatch} puts the payload into an envelope. Not
 * thread-safe.
 */
public final class RecordBatchBuilder {

  /** The maximum size of an entry's two lengths, time difference and flag. */
  private static final int MAX_ENTRY_HEADER_BYTES = 3 + 3 + 10 + 4;

  private static final int INITIAL_BYTES = 512;

  private final long bornTimeMs;
  private final byte[] firstId;
  private final boolean sequentialIds;
  private final int maxEntries;
  private ByteBuffer table = ByteBuffer.allocate(INITIAL_BYTES);
  private ByteBuffer bodies = ByteBuffer.allocate(INITIAL_BYTES);
  private int count;

  private RecordBatchBuilder(long bornTimeMs, byte[] firstId, boolean sequentialIds) {
    this.bornTimeMs = bornTimeMs;
    this.firstId = firstId;
    this.sequentialIds = sequentialIds;
    this.maxEntries = RecordBatch.MAX_ENTRIES - Byte.toUnsignedInt(firstId[firstId.length - 1]);
  }

  /**
   * Starts a batch whose entries carry their ids in their properties.
   *
   * @param bornTimeMs the born time of the envelope
   */
  public static RecordBatchBuilder withOwnIds(long bornTimeMs) {
    return new RecordBatchBuilder(bornTimeMs, new byte[PayloadLayout.ID_BYTES], false);
  }

  /**
   * Starts a batch whose entries have consecutive ids. The batch is full when the last byte of the
   * id reaches 0xFF.
   *
   * @param bornTimeMs the born time of the envelope
   * @param firstId 32 hexadecimal digits
   */
  public static RecordBatchBuilder withSequentialIds(long bornTimeMs, String firstId) {
    byte[] id = HexFormat.of().parseHex(firstId);
    if (id.length != PayloadLayout.ID_BYTES) {
      throw new IllegalArgumentException("a sequential id must have 32 digits: " + firstId);
    }
    return new RecordBatchBuilder(bornTimeMs, id, true);
  }

  /**
   * Adds an entry, and returns false if the batch has no room for the entry. A message that does
   * not fit into an empty batch must be stored alone.
   *
   * @param propertiesText the entry's own properties
   * @param body the remaining bytes are copied; the buffer's position is not changed
   */
  public boolean add(int flag, long entryBornTimeMs, String propertiesText, ByteBuffer body) {
    byte[] properties = terminated(propertiesText).getBytes(UTF_8);
    int tableBytes = MAX_ENTRY_HEADER_BYTES + properties.length;
    int length = body.remaining();
    if (count == maxEntries
        || (long) sizeBytes() + tableBytes + length > RecordBatch.MAX_PAYLOAD_BYTES) {
      return false;
    }
    table = withRoom(table, tableBytes);
    bodies = withRoom(bodies, length);
    long delta = entryBornTimeMs - bornTimeMs;
    putVarlong(length);
    putVarlong(
        (long) properties.length << PayloadLayout.PROPERTIES_SHIFT
            | (flag == 0 ? 0 : PayloadLayout.HAS_FLAG)
            | (delta == 0 ? 0 : PayloadLayout.HAS_TIME_DELTA));
    if (delta != 0) {
      putVarlong(delta << 1 ^ delta >> 63);
    }
    if (flag != 0) {
      table.putInt(flag);
    }
    table.put(properties);
    bodies.put(bodies.position(), body, body.position(), length);
    bodies.position(bodies.position() + length);
    count++;
    return true;
  }

  /** Returns the number of entries so far. */
  public int count() {
    return count;
  }

  /** Returns the uncompressed payload. The batch must have an entry. */
  public ByteBuffer build() {
    return payload(0, bodies.slice(0, bodies.position()));
  }

  /** Like {@link #build()}, but compresses the bodies with zlib if that makes them smaller. */
  public ByteBuffer buildCompressed() {
    byte[] compressed = new byte[bodies.position()];
    try (Deflater deflater = new Deflater(Deflater.BEST_SPEED)) {
      deflater.setInput(bodies.array(), 0, bodies.position());
      deflater.finish();
      int length = deflater.deflate(compressed);
      return deflater.finished()
          ? payload(PayloadLayout.ZLIB, ByteBuffer.wrap(compressed, 0, length))
          : build();
    }
  }

  private ByteBuffer payload(int codec, ByteBuffer storedBodies) {
    if (count == 0) {
      throw new IllegalStateException("a record batch must have at least one entry");
    }
    int length = PayloadLayout.TABLE + table.position() + storedBodies.remaining();
    return ByteBuffer.allocate(length)
        .putInt(length)
        .put((byte) PayloadLayout.CURRENT_VERSION)
        .put((byte) (codec | (sequentialIds ? PayloadLayout.SEQUENTIAL_IDS : 0)))
        .putShort((short) count)
        .putInt(table.position())
        .putInt(bodies.position())
        .put(firstId)
        .put(table.array(), 0, table.position())
        .put(storedBodies)
        .flip();
  }

  private int sizeBytes() {
    return PayloadLayout.TABLE + table.position() + bodies.position();
  }

  private static String terminated(String text) {
    return text.isEmpty() || text.charAt(text.length() - 1) == MessageProperties.VALUE_END
        ? text
        : text + MessageProperties.VALUE_END;
  }

  private static ByteBuffer withRoom(ByteBuffer buffer, int bytes) {
    if (buffer.remaining() >= bytes) {
      return buffer;
    }
    int capacity = Math.min(RecordBatch.MAX_PAYLOAD_BYTES, 4 * (buffer.position() + bytes));
    return ByteBuffer.allocate(capacity).put(buffer.flip());
  }

  private void putVarlong(long value) {
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      table.put((byte) (rest | 0x80));
      rest >>>= 7;
    }
    table.put((byte) rest);
  }
}
