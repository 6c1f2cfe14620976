package io.escrowmq.light.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32;
import java.util.zip.InflaterInputStream;

/**
 * A message in the format in which brokers store and deliver it; see {@code
 * docs/internals/formats/remoting.md}.
 *
 * @param earlierAttempts the number of previous deliveries to the group
 * @param body the body as stored, possibly compressed; a view of the frame
 * @param bytes the whole encoded message; also a view
 */
public record StoredMessage(
    String topic,
    int queue,
    long offset,
    int systemFlag,
    long bornMs,
    int earlierAttempts,
    ByteBuffer body,
    String properties,
    ByteBuffer bytes)
    implements MessageView {

  /** A body that decompresses to more than this size is rejected. */
  public static final int MAX_DECOMPRESSED_BYTES = 64 << 20;

  private static final int MAGIC_OF_LONG_TOPICS = 0xDAA320AB;
  private static final int MAGIC_OF_SHORT_TOPICS = 0xDAA320A7;
  private static final int MAGIC_OF_RECORD_BATCHES = 0xDAA320B1;
  private static final int MAGIC_AT = 4;
  private static final int CHECKSUM_AT = 8;
  private static final int FLAG_AT = 16;
  private static final int OFFSET_AT = 20;
  private static final int POSITION_AT = 28;
  private static final int SYSTEM_FLAG_AT = 36;
  private static final int BORN_TIME_AT = 40;
  private static final int BORN_HOST_AT = 48;

  /** The size of the fields before the body length, if both hosts are IPv4. */
  private static final int HEAD_BYTES = 84;

  private static final int COMPRESSED = 0x1;
  private static final int BORN_HOST_V6 = 0x10;
  private static final int STORE_HOST_V6 = 0x20;
  private static final int COMPRESSION = 0x700;
  private static final int ZLIB = 0x300;

  /**
   * Decodes the messages in a response body.
   *
   * @throws IllegalArgumentException if the lengths are inconsistent
   */
  public static List<StoredMessage> allOf(ByteBuffer bytes) {
    ByteBuffer in = bytes.duplicate();
    List<StoredMessage> all = new ArrayList<>();
    try {
      while (in.hasRemaining()) {
        all.add(of(ClientFrameCodec.take(in, in.duplicate().getInt())));
      }
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("message " + all.size() + " is truncated", e);
    }
    return all;
  }

  /**
   * Creates a message that was never stored, such as a reply. The message has no position and no
   * hosts.
   */
  public static StoredMessage unstored(
      String topic, ByteBuffer body, String properties, int systemFlag, long bornMs) {
    byte[] name = topic.getBytes(UTF_8);
    byte[] text = properties.getBytes(UTF_8);
    int size =
        HEAD_BYTES + Integer.BYTES + body.remaining() + 2 * Short.BYTES + name.length + text.length;
    ByteBuffer out = ByteBuffer.allocate(size).putInt(size).putInt(MAGIC_OF_LONG_TOPICS);
    out.position(SYSTEM_FLAG_AT)
        .putInt(systemFlag & ~(BORN_HOST_V6 | STORE_HOST_V6))
        .putLong(bornMs);
    out.position(HEAD_BYTES).putInt(body.remaining()).put(body.duplicate());
    out.putShort((short) name.length).put(name).putShort((short) text.length).put(text);
    return of(out.flip());
  }

  private static StoredMessage of(ByteBuffer bytes) {
    ByteBuffer in = bytes.duplicate();
    ClientFrameCodec.skip(in, Integer.BYTES); // size
    int magic = in.getInt();
    ClientFrameCodec.skip(in, Integer.BYTES); // checksum
    int queue = in.getInt();
    ClientFrameCodec.skip(in, Integer.BYTES); // flag
    long offset = in.getLong();
    ClientFrameCodec.skip(in, Long.BYTES); // position
    int systemFlag = in.getInt();
    long bornMs = in.getLong();
    ClientFrameCodec.skip(
        in,
        hostBytes(systemFlag & BORN_HOST_V6) + Long.BYTES + hostBytes(systemFlag & STORE_HOST_V6));
    int earlierAttempts = in.getInt();
    ClientFrameCodec.skip(in, Long.BYTES); // transaction handle
    ByteBuffer body = ClientFrameCodec.take(in, in.getInt());
    String topic =
        ClientFrameCodec.text(
            in,
            magic == MAGIC_OF_LONG_TOPICS || magic == MAGIC_OF_RECORD_BATCHES
                ? in.getShort()
                : Byte.toUnsignedInt(in.get()));
    String properties = ClientFrameCodec.text(in, Short.toUnsignedInt(in.getShort()));
    return new StoredMessage(
        topic, queue, offset, systemFlag, bornMs, earlierAttempts, body, properties, bytes);
  }

  /**
   * Whether this message is only a wrapper (an envelope) whose body is a record batch of other
   * messages.
   */
  boolean isRecordBatch() {
    return bytes.getInt(MAGIC_AT) == MAGIC_OF_RECORD_BATCHES;
  }

  /** Returns the CRC-32 of the body as stored, without its top bit. */
  int bodyChecksum() {
    return bytes.getInt(CHECKSUM_AT);
  }

  /**
   * Returns one entry of the record batch in this message's body, encoded as a standalone message.
   */
  StoredMessage unpack(
      int index, int flag, long entryBornMs, ByteBuffer entryBody, String entryProperties) {
    byte[] name = topic.getBytes(UTF_8);
    byte[] text = entryProperties.getBytes(UTF_8);
    boolean longTopic = name.length > Byte.MAX_VALUE;
    int headBytes = body.arrayOffset() - bytes.arrayOffset() - Integer.BYTES;
    int lengthBytes = Integer.BYTES + (longTopic ? Short.BYTES : Byte.BYTES) + Short.BYTES;
    int size = headBytes + lengthBytes + entryBody.remaining() + name.length + text.length;
    CRC32 crc = new CRC32();
    crc.update(entryBody.duplicate());
    ByteBuffer out = ByteBuffer.allocate(size).put(bytes.slice(0, headBytes));
    out.putInt(0, size)
        .putInt(MAGIC_AT, longTopic ? MAGIC_OF_LONG_TOPICS : MAGIC_OF_SHORT_TOPICS)
        .putInt(CHECKSUM_AT, (int) crc.getValue() & Integer.MAX_VALUE)
        .putInt(FLAG_AT, flag)
        .putLong(OFFSET_AT, offset + index)
        .putLong(POSITION_AT, position() + index)
        .putLong(BORN_TIME_AT, entryBornMs);
    out.putInt(entryBody.remaining()).put(entryBody.duplicate());
    if (longTopic) {
      out.put((byte) (name.length >> Byte.SIZE));
    }
    out.put((byte) name.length).put(name).putShort((short) text.length).put(text);
    return of(out.flip());
  }

  @Override
  public byte[] copyBody() {
    return decompress(body, systemFlag);
  }

  @Override
  public StoredMessage stored() {
    return this;
  }

  /** Returns an equal message that shares no memory with the response. */
  public StoredMessage copy() {
    ByteBuffer own = ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
    return of(own).withAttempts(earlierAttempts);
  }

  /** Returns a copy with the given number of earlier attempts. */
  public StoredMessage withAttempts(int attempts) {
    return new StoredMessage(
        topic, queue, offset, systemFlag, bornMs, attempts, body, properties, bytes);
  }

  /** Returns a property's value. */
  public Optional<String> property(String name) {
    return PropertyCodec.find(properties, name);
  }

  /** Returns the id assigned by the producer, or the {@link #offsetId} if there is none. */
  public String id() {
    return property(PropertyCodec.ID).orElseGet(this::offsetId);
  }

  /**
   * Returns the offset id, which encodes the store host and the position as official clients do.
   */
  String offsetId() {
    HexFormat hex = HexFormat.of().withUpperCase();
    int from = bytes.arrayOffset() + storeHostAt();
    return hex.formatHex(bytes.array(), from, from + hostBytes(systemFlag & STORE_HOST_V6))
        + hex.toHexDigits(position());
  }

  /** Returns the compression bits of the system flag. */
  public int compression() {
    return systemFlag & (COMPRESSED | COMPRESSION);
  }

  /**
   * Like {@link #decompress}, but also decompresses LZ4 and Zstandard if the official client is on
   * the class path.
   *
   * @throws IllegalStateException if the body cannot be decompressed
   */
  public byte[] decompressWithAnyCodec() {
    if (isSupportedCodec(systemFlag)) {
      return decompress(body, systemFlag);
    }
    try {
      Object decoded =
          Class.forName("org.apache.rocketmq.common.message.MessageDecoder")
              .getMethod("clientDecode", ByteBuffer.class, boolean.class)
              .invoke(null, bytes.duplicate(), true);
      if (decoded == null) {
        throw new IllegalStateException(
            "the body is marked as compressed, but its data is damaged");
      }
      return (byte[]) decoded.getClass().getMethod("getBody").invoke(decoded);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "the body is compressed with LZ4 or Zstandard. Configure the producer to use"
              + " ZLIB, or add the dependency io.escrowmq:escrowmq-client",
          e);
    }
  }

  private static boolean isSupportedCodec(int systemFlag) {
    int kind = systemFlag & COMPRESSION;
    return (systemFlag & COMPRESSED) == 0 || kind == 0 || kind == ZLIB;
  }

  /** Returns the message's position in the broker's store. */
  public long position() {
    return bytes.getLong(POSITION_AT);
  }

  /** Returns the time at which the broker stored the message. */
  public long storeMs() {
    return bytes.getLong(storeHostAt() - Long.BYTES);
  }

  /** Returns the producer's address. */
  public InetSocketAddress bornHost() {
    return host(BORN_HOST_AT, systemFlag & BORN_HOST_V6);
  }

  /** Returns the broker's address. */
  public InetSocketAddress storeHost() {
    return host(storeHostAt(), systemFlag & STORE_HOST_V6);
  }

  private int storeHostAt() {
    return BORN_HOST_AT + hostBytes(systemFlag & BORN_HOST_V6) + Long.BYTES;
  }

  private InetSocketAddress host(int at, int v6) {
    byte[] address = new byte[hostBytes(v6) - Integer.BYTES];
    bytes.get(at, address);
    try {
      return new InetSocketAddress(
          InetAddress.getByAddress(address),
          Short.toUnsignedInt((short) bytes.getInt(at + address.length)));
    } catch (UnknownHostException e) {
      throw new IllegalStateException("invalid IP address of " + address.length + " bytes", e);
    }
  }

  private static int hostBytes(int v6) {
    return (v6 == 0 ? 4 : 16) + Integer.BYTES;
  }

  /**
   * Returns a copy of the body, decompressed if necessary. Official producers compress bodies of 4
   * KiB or more.
   *
   * @throws IllegalStateException if the body cannot be decompressed
   */
  public static byte[] decompress(ByteBuffer body, int systemFlag) {
    int from = body.arrayOffset() + body.position();
    if ((systemFlag & COMPRESSED) == 0) {
      return Arrays.copyOfRange(body.array(), from, from + body.remaining());
    }
    if (!isSupportedCodec(systemFlag)) {
      throw new IllegalStateException(
          "the body is compressed with LZ4 or Zstandard, but this client supports only"
              + " zlib. Configure the producer to use ZLIB, or receive the message with the"
              + " official client");
    }
    try (InputStream in =
        new InflaterInputStream(new ByteArrayInputStream(body.array(), from, body.remaining()))) {
      byte[] decompressed = in.readNBytes(MAX_DECOMPRESSED_BYTES);
      if (in.read() >= 0) {
        throw new IllegalStateException("the decompressed body is larger than 64 MiB");
      }
      return decompressed;
    } catch (IOException e) {
      throw new IllegalStateException(
          "the body is marked as compressed, but its data is damaged: " + e, e);
    }
  }
}
