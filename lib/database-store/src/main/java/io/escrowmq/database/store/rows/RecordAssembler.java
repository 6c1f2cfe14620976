package io.escrowmq.database.store.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.QueueId;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds messages in their standard binary format from the rows of a query. Caches values that
 * adjacent rows share, so use one instance per query. Not thread-safe.
 */
public final class RecordAssembler {

  private static final int V4_FIXED = 84;
  private static final int MAX_V1_TOPIC_BYTES = Byte.MAX_VALUE;

  private final Host born = new Host();
  private final Host stored = new Host();
  private @Nullable QueueId lastQueue;
  private byte[] topic = {};

  /**
   * Returns a row's message, with the queue offset, position and store time of the stamp.
   *
   * @param exact the column with the original bytes around the body, if the row has it
   * @throws IllegalArgumentException if the row is inconsistent
   */
  public Message assemble(
      QueueId queue, MessageRow.Fields fields, byte[] body, byte @Nullable [] exact, Stamp stamp) {
    ByteBuffer record =
        exact != null
            ? joined(exact, body, fields.systemFlag())
            : rebuilt(
                queue, fields, PropertiesJson.toText(fields.properties()), ByteBuffer.wrap(body));
    if (record.limit() != fields.sizeBytes()) {
      throw new IllegalArgumentException(
          "a message rebuilt from its columns has %s bytes, but its row records %s"
              .formatted(record.limit(), fields.sizeBytes()));
    }
    Message.stamp(record, stamp.queueOffset, stamp.position, stamp.storeMs);
    return Message.wrap(record);
  }

  /** The values that the engine assigned to a message. */
  public record Stamp(long queueOffset, long position, long storeMs) {

    /** The values for a held message, which has no offset, position or store time yet. */
    public static final Stamp NONE = new Stamp(0, 0, 0);
  }

  /**
   * Whether these fields and the body reproduce the record byte for byte.
   *
   * @param propertiesText the text form of the properties in the fields' JSON
   */
  boolean isRebuilt(Message record, MessageRow.Fields fields, String propertiesText) {
    return rebuilt(record.queueId(), fields, propertiesText, record.body()).equals(record.bytes());
  }

  /** Returns the offset of the body in a message with these system flags. */
  static int bodyAt(int systemFlag) {
    return MessageFormat.bodyLengthAt(systemFlag) + Integer.BYTES;
  }

  private ByteBuffer rebuilt(
      QueueId queue, MessageRow.Fields fields, String propertiesText, ByteBuffer body) {
    if (!queue.equals(lastQueue)) {
      topic = queue.topic().getBytes(UTF_8);
      lastQueue = queue;
    }
    byte[] bornHost = born.encoded(fields.bornHost());
    byte[] storeHost = stored.encoded(fields.storeHost());
    byte[] properties = propertiesText.getBytes(UTF_8);
    boolean wide = topic.length > MAX_V1_TOPIC_BYTES;
    int fixed = V4_FIXED + 4 - 16 + bornHost.length + storeHost.length;
    int lengths = (wide ? Short.BYTES : Byte.BYTES) + Short.BYTES;
    ByteBuffer record =
        ByteBuffer.allocate(fixed + body.remaining() + topic.length + properties.length + lengths);
    record.putInt(record.limit());
    record.putInt(wide ? MessageFormat.MAGIC_V2 : MessageFormat.MAGIC_V1);
    record.putInt(fields.bodyCrc()).putInt(queue.queue()).putInt(fields.flag());
    record.putLong(0).putLong(0);
    record.putInt(fields.systemFlag()).putLong(fields.bornMs()).put(bornHost);
    record.putLong(0).put(storeHost);
    record.putInt(fields.reconsumeTimes()).putLong(fields.preparedOffset());
    record.putInt(body.remaining()).put(body);
    if (wide) {
      record.putShort((short) topic.length);
    } else {
      record.put((byte) topic.length);
    }
    record.put(topic).putShort((short) properties.length).put(properties);
    return record.flip();
  }

  private static ByteBuffer joined(byte[] around, byte[] body, int systemFlag) {
    ByteBuffer record = ByteBuffer.allocate(around.length + body.length);
    int head = bodyAt(systemFlag);
    record.put(around, 0, head).put(body).put(around, head, around.length - head);
    return record.flip();
  }

  /** Caches the last host, which adjacent rows usually share. */
  private static final class Host {
    private String text = "";
    private byte[] bytes = {};

    /** Returns the address and port in the record's encoding. */
    private byte[] encoded(String host) {
      if (!host.equals(text)) {
        int colon = host.lastIndexOf(':');
        byte[] address = InetAddress.ofLiteral(host.substring(0, colon)).getAddress();
        int port = Integer.parseInt(host.substring(colon + 1));
        bytes = ByteBuffer.allocate(address.length + 4).put(address).putInt(port).array();
        text = host;
      }
      return bytes;
    }
  }
}
