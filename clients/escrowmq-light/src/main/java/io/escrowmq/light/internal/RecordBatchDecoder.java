package io.escrowmq.light.internal;

import static io.escrowmq.light.internal.RecordBatchFormat.HEADER_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * Checks one record batch of a pull response and finds its entries; see {@code
 * docs/internals/formats/remoting.md}. The entries are views of the response's memory, and take
 * their shared fields from the envelope, the message that wraps the batch.
 */
final class RecordBatchDecoder {

  private static final int VERSION_AT = 4;
  private static final int ATTRIBUTES_AT = 5;
  private static final int COUNT_AT = 6;
  private static final int TABLE_BYTES_AT = 8;
  private static final int BODIES_BYTES_AT = 12;
  private static final int LAST_ID_BYTE_AT = HEADER_BYTES - 1;

  private static final byte[] KEY_PREFIX = (PropertyCodec.ORDERING_KEY + '\u0001').getBytes(UTF_8);
  private static final byte VALUE_END = 2;

  private final StoredMessage envelope;
  private final String sharedKey;
  private final ByteBuffer payload;
  private final int count;
  private final int tableBytes;
  private final ByteBuffer bodies;

  /**
   * Checks the header and decompresses the bodies.
   *
   * @throws IllegalArgumentException if the batch is damaged
   */
  RecordBatchDecoder(StoredMessage envelope) {
    this.envelope = envelope;
    this.sharedKey = envelope.orderingKey();
    this.payload = envelope.body();
    CRC32 crc = new CRC32();
    crc.update(payload.duplicate());
    require(((int) crc.getValue() & Integer.MAX_VALUE) == envelope.bodyChecksum(), "checksum");
    require(payload.limit() >= HEADER_BYTES && payload.getInt(0) == payload.limit(), "length");
    require(payload.get(VERSION_AT) == RecordBatchFormat.VERSION, "version");
    this.count = Short.toUnsignedInt(payload.getShort(COUNT_AT));
    int firstIndex = hasSequentialIds() ? Byte.toUnsignedInt(payload.get(LAST_ID_BYTE_AT)) : 0;
    require(count > 0 && firstIndex + count <= RecordBatchFormat.MAX_ENTRIES, "count");
    this.tableBytes = payload.getInt(TABLE_BYTES_AT);
    require(tableBytes >= 0 && tableBytes <= payload.limit() - HEADER_BYTES, "table length");
    this.bodies = readBodies();
  }

  private void require(boolean valid, String part) {
    if (!valid) {
      throw damaged(part);
    }
  }

  private IllegalArgumentException damaged(String part) {
    return new IllegalArgumentException(
        "the record batch at offset %s of queue %s of topic %s is damaged: invalid %s"
            .formatted(envelope.offset(), envelope.queue(), envelope.topic(), part));
  }

  private boolean hasSequentialIds() {
    return (payload.get(ATTRIBUTES_AT) & RecordBatchFormat.SEQUENTIAL_IDS) != 0;
  }

  private ByteBuffer readBodies() {
    int at = HEADER_BYTES + tableBytes;
    int plainBytes = payload.getInt(BODIES_BYTES_AT);
    require(plainBytes >= 0 && plainBytes <= RecordBatchFormat.MAX_BYTES - at, "size");
    ByteBuffer stored = payload.slice(at, payload.limit() - at);
    int codec = payload.get(ATTRIBUTES_AT) & ~RecordBatchFormat.SEQUENTIAL_IDS;
    if (codec == RecordBatchFormat.CODEC_ZLIB) {
      return inflate(stored, plainBytes);
    }
    require(codec == 0, "codec");
    require(stored.limit() == plainBytes, "length of the bodies");
    return stored;
  }

  private ByteBuffer inflate(ByteBuffer stored, int plainBytes) {
    // One spare byte lets the inflater reach the end of the stream, and reveals a longer stream.
    ByteBuffer plain = ByteBuffer.allocate(plainBytes + 1);
    Inflater inflater = new Inflater();
    try {
      inflater.setInput(stored);
      inflater.inflate(plain);
      require(inflater.finished() && plain.position() == plainBytes, "compressed data");
      return plain.flip();
    } catch (DataFormatException e) {
      throw new IllegalArgumentException(damaged("compressed data").getMessage(), e);
    } finally {
      inflater.end();
    }
  }

  /** Returns the offset after the last entry. */
  long endOffset() {
    return envelope.offset() + count;
  }

  /** Returns the memory that decompression has allocated. */
  int inflatedBytes() {
    return (payload.get(ATTRIBUTES_AT) & ~RecordBatchFormat.SEQUENTIAL_IDS) == 0
        ? 0
        : bodies.limit();
  }

  /** Returns the size after decompression. */
  int sizeBytes() {
    return HEADER_BYTES + tableBytes + bodies.limit();
  }

  /**
   * Adds the entries with offsets from {@code from} up to but excluding {@code to}.
   *
   * @throws IllegalArgumentException if the entry table is damaged
   */
  void addEntries(long from, long to, List<MessageView> out) {
    ByteBuffer table = payload.slice(0, HEADER_BYTES + tableBytes).position(HEADER_BYTES);
    int bodyAt = 0;
    try {
      for (int index = 0; index < count; index++) {
        Entry entry = readEntry(table, index, bodyAt);
        bodyAt += entry.bodyBytes;
        if (entry.offset() >= from && entry.offset() < to) {
          out.add(entry);
        }
      }
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException(damaged("entry table").getMessage(), e);
    }
    require(!table.hasRemaining() && bodyAt == bodies.limit(), "entry table");
  }

  private Entry readEntry(ByteBuffer table, int index, int bodyAt) {
    long bodyBytes = readVarint(table);
    long bits = readVarint(table);
    long zigzag = (bits & RecordBatchFormat.HAS_TIME_DELTA) == 0 ? 0 : readVarint(table);
    int flag = (bits & RecordBatchFormat.HAS_FLAG) == 0 ? 0 : table.getInt();
    long propertiesBytes = bits >>> RecordBatchFormat.PROPERTIES_SHIFT;
    require(bodyBytes >= 0 && bodyBytes <= bodies.limit() - bodyAt, "body length");
    require(propertiesBytes <= table.remaining(), "properties length");
    int propertiesAt = table.position();
    table.position(propertiesAt + (int) propertiesBytes);
    long bornMs = envelope.bornMs() + ((zigzag >>> 1) ^ -(zigzag & 1));
    return new Entry(
        this, index, bodyAt, (int) bodyBytes, propertiesAt, (int) propertiesBytes, bornMs, flag);
  }

  private long readVarint(ByteBuffer table) {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE; shift += 7) {
      byte next = table.get();
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw damaged("number");
  }

  private String idProperty(int index) {
    if (!hasSequentialIds()) {
      return "";
    }
    byte[] id = new byte[RecordBatchFormat.ID_BYTES];
    payload.get(RecordBatchFormat.FIRST_ID_AT, id);
    id[id.length - 1] = (byte) (id[id.length - 1] + index);
    return PropertyCodec.with("", PropertyCodec.ID, HexFormat.of().withUpperCase().formatHex(id));
  }

  private record Entry(
      RecordBatchDecoder batch,
      int index,
      int bodyAt,
      int bodyBytes,
      int propertiesAt,
      int propertiesBytes,
      long bornMs,
      int flag)
      implements MessageView {

    @Override
    public String topic() {
      return batch.envelope.topic();
    }

    @Override
    public int queue() {
      return batch.envelope.queue();
    }

    @Override
    public long offset() {
      return batch.envelope.offset() + index;
    }

    @Override
    public int earlierAttempts() {
      return batch.envelope.earlierAttempts();
    }

    @Override
    public String properties() {
      int at = batch.payload.arrayOffset() + propertiesAt;
      return new String(batch.payload.array(), at, propertiesBytes, UTF_8)
          + batch.idProperty(index)
          + batch.envelope.properties();
    }

    /** Finds the key in the entry's bytes, because every message is asked for its key. */
    @Override
    public String orderingKey() {
      byte[] bytes = batch.payload.array();
      int at = batch.payload.arrayOffset() + propertiesAt;
      int limit = at + propertiesBytes;
      String key = batch.sharedKey;
      while (limit - at > KEY_PREFIX.length && batch.sharedKey.isEmpty()) {
        int end = at;
        while (end < limit && bytes[end] != VALUE_END) {
          end++;
        }
        int value = at + KEY_PREFIX.length;
        if (value <= end && Arrays.equals(bytes, at, value, KEY_PREFIX, 0, KEY_PREFIX.length)) {
          key = new String(bytes, value, end - value, UTF_8);
        }
        at = end + 1;
      }
      return key;
    }

    @Override
    public byte[] copyBody() {
      return StoredMessage.decompress(body(), batch.envelope.systemFlag());
    }

    private ByteBuffer body() {
      return batch.bodies.slice(bodyAt, bodyBytes);
    }

    @Override
    public StoredMessage stored() {
      return batch.envelope.unpack(index, flag, bornMs, body(), properties());
    }
  }
}
