package io.escrowmq.spi.storage.batch;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * Builds ordinary messages from the entries of one batch. The fields before and after the body are
 * prepared once and copied into each message. Not thread-safe.
 */
final class EntryUnpacker {

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private final Message envelope;
  private final ByteBuffer bodies;

  /** The envelope's fields before the body length. */
  private final byte[] head;

  /** The encoded topic name, prefixed with its length. */
  private final byte[] topic;

  /**
   * The properties that are appended to each entry's own properties: the sequential id, if any, and
   * the envelope's properties.
   */
  private final byte[] sharedProperties;

  /** The index of the id's last two digits in the shared properties; -1 without sequential ids. */
  private final int idDigitsAt;

  private final int lastIdByte;

  EntryUnpacker(RecordBatch batch) {
    envelope = batch.envelope();
    bodies = batch.bodies();
    head = new byte[MessageFormat.bodyLengthAt(envelope.systemFlag())];
    envelope.bytes().get(0, head);
    byte[] name = envelope.topic().getBytes(UTF_8);
    // Use the V2 layout only if the topic is too long for V1, because clients of RocketMQ 4.x read
    // only V1.
    boolean wide = name.length > Byte.MAX_VALUE;
    ByteBuffer.wrap(head)
        .putInt(MessageFormat.MAGIC, wide ? MessageFormat.MAGIC_V2 : MessageFormat.MAGIC_V1);
    topic =
        wide
            ? ByteBuffer.allocate(2 + name.length).putShort((short) name.length).put(name).array()
            : ByteBuffer.allocate(1 + name.length).put((byte) name.length).put(name).array();
    String id =
        batch.hasSequentialIds()
            ? MessageProperties.append("", MessageProperties.UNIQUE_KEY, batch.sequentialId(0))
            : "";
    sharedProperties = id.concat(envelope.propertiesText()).getBytes(UTF_8);
    idDigitsAt = id.isEmpty() ? -1 : id.length() - 3;
    lastIdByte = batch.lastIdByte();
  }

  int sizeOf(EntryCursor entry) {
    return head.length
        + Integer.BYTES
        + entry.bodyLength()
        + topic.length
        + Short.BYTES
        + entry.propertiesLength()
        + sharedProperties.length;
  }

  Message unpack(EntryCursor entry) {
    int propertiesLength = entry.propertiesLength() + sharedProperties.length;
    if (propertiesLength > MessageFormat.MAX_PROPERTIES_BYTES) {
      throw new InvalidRecordBatchException(
          "entry %s has %s bytes of properties; the limit is %s"
              .formatted(entry.index(), propertiesLength, MessageFormat.MAX_PROPERTIES_BYTES));
    }
    if (idDigitsAt >= 0) {
      sharedProperties[idDigitsAt] = (byte) HEX.toHighHexDigit(lastIdByte + entry.index());
      sharedProperties[idDigitsAt + 1] = (byte) HEX.toLowHexDigit(lastIdByte + entry.index());
    }
    int size = sizeOf(entry);
    int bodyAt = head.length + Integer.BYTES;
    int length = entry.bodyLength();
    ByteBuffer record = ByteBuffer.allocate(size).put(head).putInt(length);
    bodies.get(entry.bodyAt(), record.array(), bodyAt, length);
    record.position(bodyAt + length).put(topic).putShort((short) propertiesLength);
    entry.writeProperties(record);
    record
        .put(sharedProperties)
        .putInt(MessageFormat.TOTAL_SIZE, size)
        .putInt(MessageFormat.BODY_CRC, Message.crcOf(record.slice(bodyAt, length)))
        .putInt(MessageFormat.FLAG, entry.flag())
        .putLong(MessageFormat.QUEUE_OFFSET, envelope.queueOffset() + entry.index())
        .putLong(MessageFormat.POSITION, envelope.position() + entry.index())
        .putLong(MessageFormat.BORN_TIME, entry.bornTimeMs());
    return Message.wrap(record.flip());
  }
}
