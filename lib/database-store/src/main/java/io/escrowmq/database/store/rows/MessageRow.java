package io.escrowmq.database.store.rows;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a message in the form of table columns, without queue offset, position and store time.
 * Immutable.
 */
public final class MessageRow {

  /** The columns in the order of {@link #toColumns()}. */
  public static final String DEFINITION =
      "size_bytes int4, born_ms int8, born_host text, store_host text, flag int4, system_flag int4,"
          + " reconsume_times int4, prepared_offset int8, unique_key text, message_keys text,"
          + " tags text, properties text, body_crc int4, body bytea, exact bytea";

  public static final List<String> COLUMNS =
      Arrays.stream(DEFINITION.split(", "))
          .map(column -> column.substring(0, column.indexOf(' ')))
          .toList();

  private final Fields fields;
  private final Message record;
  private final SearchFields searchFields;

  /**
   * Whether the message can be rebuilt byte for byte from the columns alone. False if, for example,
   * the properties text changes when converted to JSON and back, or the sender's checksum differs
   * from {@code Message.crcOf(body)}. The column {@code exact} then stores the original bytes
   * around the body.
   */
  private final boolean plain;

  private MessageRow(Fields fields, Message record, SearchFields searchFields, boolean plain) {
    this.fields = fields;
    this.record = record;
    this.searchFields = searchFields;
    this.plain = plain;
  }

  public record Fields(
      int sizeBytes,
      long bornMs,
      String bornHost,
      String storeHost,
      int flag,
      int systemFlag,
      int reconsumeTimes,
      long preparedOffset,
      String properties,
      int bodyCrc) {}

  /** The values by which a message is found, for operators and for the index. */
  private record SearchFields(
      @Nullable String uniqueKey, @Nullable String keys, @Nullable String tags, Set<Long> hashes) {}

  /** Copies a message into columns. */
  public static MessageRow of(Message message) {
    Message record = message.stamped(0, 0, 0);
    Map<String, String> properties = MessageProperties.parse(record.propertiesText());
    Fields fields =
        new Fields(
            record.size(),
            record.bornTimeMs(),
            text(record.bornHost()),
            text(record.storeHost()),
            record.flag(),
            record.systemFlag(),
            record.reconsumeTimes(),
            record.preparedTransactionOffset(),
            PropertiesJson.write(properties),
            Message.crcOf(record.body()));
    boolean plain =
        new RecordAssembler().isRebuilt(record, fields, MessageProperties.format(properties));
    SearchFields searchFields =
        new SearchFields(
            readable(properties.get(MessageProperties.UNIQUE_KEY)),
            readable(properties.get(MessageProperties.KEYS)),
            readable(properties.get(MessageProperties.TAGS)),
            IndexHash.all(record.topic(), properties));
    return new MessageRow(fields, record, searchFields, plain);
  }

  /** Returns the values of {@link #COLUMNS}. */
  @Nullable
  public Object[] toColumns() {
    byte[] body = new byte[record.bodyLength()];
    record.body().get(body);
    return new @Nullable Object[] {
      fields.sizeBytes,
      fields.bornMs,
      fields.bornHost,
      fields.storeHost,
      fields.flag,
      fields.systemFlag,
      fields.reconsumeTimes,
      fields.preparedOffset,
      searchFields.uniqueKey,
      searchFields.keys,
      searchFields.tags,
      fields.properties,
      fields.bodyCrc,
      body,
      plain ? null : bytesAroundBody()
    };
  }

  public Fields fields() {
    return fields;
  }

  /** Returns the index hashes of the message's keys and unique id. */
  public Set<Long> hashes() {
    return searchFields.hashes;
  }

  public boolean isPlain() {
    return plain;
  }

  public Message record() {
    return record;
  }

  /** Returns the bytes of the record before and after the body. */
  private byte[] bytesAroundBody() {
    ByteBuffer bytes = record.bytes();
    int head = RecordAssembler.bodyAt(fields.systemFlag);
    int tail = head + record.bodyLength();
    byte[] result = new byte[bytes.limit() - record.bodyLength()];
    bytes.get(0, result, 0, head);
    bytes.get(tail, result, head, bytes.limit() - tail);
    return result;
  }

  private static String text(InetSocketAddress host) {
    return host.getAddress().getHostAddress() + ":" + host.getPort();
  }

  /**
   * Replaces NUL, which not every database accepts in text, with a space. The columns concerned are
   * not used to rebuild the message.
   */
  private static @Nullable String readable(@Nullable String text) {
    return text == null ? null : text.replace('\0', ' ');
  }

  @Override
  public String toString() {
    return "MessageRow[" + fields + "]";
  }
}
