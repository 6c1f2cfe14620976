package io.escrowmq.spi.storage;

import java.nio.ByteBuffer;

/**
 * An encoded transactional message that lacks only the transaction's handle, so that the message is
 * encoded only once, even if the first derived handle is taken and another must be tried. For use
 * by one thread at a time.
 */
public final class MessageDraft {

  private final ByteBuffer record;
  private final String properties;
  private final int bodyChecksum;
  private boolean recordShared;

  MessageDraft(ByteBuffer record, String properties, int bodyChecksum) {
    this.record = record;
    this.properties = properties;
    this.bodyChecksum = bodyChecksum;
  }

  /** The body. A new read-only view on each call. */
  public ByteBuffer body() {
    return Message.built(record, properties).body();
  }

  /** CRC-32 of the body, of which the message keeps 31 bits. */
  public int bodyChecksum() {
    return bodyChecksum;
  }

  /**
   * Returns the message with this {@link Message#preparedTransactionOffset}. The first result
   * shares the bytes of this draft; later results are copies.
   */
  public Message withPreparedTransactionOffset(long offset) {
    ByteBuffer bytes = record;
    if (recordShared) {
      bytes = ByteBuffer.allocate(record.limit()).put(record.duplicate()).flip();
    }
    recordShared = true;
    int flags = bytes.getInt(MessageFormat.SYSTEM_FLAG);
    bytes.putLong(MessageFormat.preparedOffsetAt(flags), offset);
    return Message.built(bytes, properties);
  }
}
