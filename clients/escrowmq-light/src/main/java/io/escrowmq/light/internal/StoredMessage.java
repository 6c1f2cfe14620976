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
import java.util.zip.InflaterInputStream;

/**
 * A message as brokers store and hand it out; {@code docs/formats/remoting.md} draws it.
 *
 * @param earlierAttempts deliveries to the group before this one
 * @param body as it is stored, perhaps compressed; a view of the frame
 * @param bytes all of it; a view too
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
    ByteBuffer bytes) {

  /** A body that is larger when it is unpacked is refused. */
  public static final int MOST_UNPACKED_BYTES = 64 << 20;

  private static final int MAGIC_OF_LONG_TOPICS = 0xDAA320AB;
  private static final int POSITION_AT = 28;
  private static final int SYSTEM_FLAG_AT = 36;
  private static final int BORN_HOST_AT = 48;

  /** Up to the length of the body, where both hosts have IPv4. */
  private static final int HEAD_BYTES = 84;

  private static final int COMPRESSED = 0x1;
  private static final int BORN_HOST_V6 = 0x10;
  private static final int STORE_HOST_V6 = 0x20;
  private static final int COMPRESSION = 0x700;
  private static final int ZLIB = 0x300;

  /**
   * The messages of an answer.
   *
   * @throws IllegalArgumentException if their lengths do not add up
   */
  public static List<StoredMessage> allOf(ByteBuffer bytes) {
    ByteBuffer in = bytes.duplicate();
    List<StoredMessage> all = new ArrayList<>();
    try {
      while (in.hasRemaining()) {
        all.add(of(Frames.take(in, in.duplicate().getInt())));
      }
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("message " + all.size() + " is cut off", e);
    }
    return all;
  }

  /** One that was never stored, such as a reply: it has no place and no hosts. */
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
    Frames.skip(in, Integer.BYTES); // size
    int magic = in.getInt();
    Frames.skip(in, Integer.BYTES); // checksum
    int queue = in.getInt();
    Frames.skip(in, Integer.BYTES); // flag
    long offset = in.getLong();
    Frames.skip(in, Long.BYTES); // position
    int systemFlag = in.getInt();
    long bornMs = in.getLong();
    Frames.skip(
        in,
        hostBytes(systemFlag & BORN_HOST_V6) + Long.BYTES + hostBytes(systemFlag & STORE_HOST_V6));
    int earlierAttempts = in.getInt();
    Frames.skip(in, Long.BYTES); // the handle of its transaction
    ByteBuffer body = Frames.take(in, in.getInt());
    String topic =
        Frames.text(
            in, magic == MAGIC_OF_LONG_TOPICS ? in.getShort() : Byte.toUnsignedInt(in.get()));
    String properties = Frames.text(in, Short.toUnsignedInt(in.getShort()));
    return new StoredMessage(
        topic, queue, offset, systemFlag, bornMs, earlierAttempts, body, properties, bytes);
  }

  /** The same, as if it had been stored again after so many attempts. */
  public StoredMessage after(int attempts) {
    return new StoredMessage(
        topic, queue, offset, systemFlag, bornMs, attempts, body, properties, bytes);
  }

  /** One of its properties. */
  public Optional<String> property(String name) {
    return Properties.find(properties, name);
  }

  /** What its producer called it; if nothing, its {@link #placeId}. */
  public String id() {
    return property(Properties.ID).orElseGet(this::placeId);
  }

  /** Where it is stored, as official clients write that. */
  String placeId() {
    HexFormat hex = HexFormat.of().withUpperCase();
    int from = bytes.arrayOffset() + storeHostAt();
    return hex.formatHex(bytes.array(), from, from + hostBytes(systemFlag & STORE_HOST_V6))
        + hex.toHexDigits(position());
  }

  /** The bits of the system flag that say how the body is packed. */
  int compression() {
    return systemFlag & (COMPRESSED | COMPRESSION);
  }

  /**
   * As {@link #unpack}; LZ4 and Zstandard by the official client, if the application has it.
   *
   * @throws IllegalStateException if it cannot be unpacked
   */
  public byte[] unpackedByAnyMeans() {
    if (isOurs(systemFlag)) {
      return unpack(body, systemFlag);
    }
    try {
      Object decoded =
          Class.forName("org.apache.rocketmq.common.message.MessageDecoder")
              .getMethod("clientDecode", ByteBuffer.class, boolean.class)
              .invoke(null, bytes.duplicate(), true);
      if (decoded == null) {
        throw new IllegalStateException("the body is marked as compressed, and is damaged");
      }
      return (byte[]) decoded.getClass().getMethod("getBody").invoke(decoded);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "the body is compressed with LZ4 or Zstandard. Have its producer use ZLIB, or add the dependency io.escrowmq:escrowmq-client",
          e);
    }
  }

  private static boolean isOurs(int systemFlag) {
    int kind = systemFlag & COMPRESSION;
    return (systemFlag & COMPRESSED) == 0 || kind == 0 || kind == ZLIB;
  }

  /** Its place in the broker's store. */
  public long position() {
    return bytes.getLong(POSITION_AT);
  }

  /** When the broker stored it. */
  public long storeMs() {
    return bytes.getLong(storeHostAt() - Long.BYTES);
  }

  /** Where it was sent from. */
  public InetSocketAddress bornHost() {
    return host(BORN_HOST_AT, systemFlag & BORN_HOST_V6);
  }

  /** The broker's address. */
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
      throw new IllegalStateException("an address of " + address.length + " bytes", e);
    }
  }

  private static int hostBytes(int v6) {
    return (v6 == 0 ? 4 : 16) + Integer.BYTES;
  }

  /**
   * A body as its sender had it. Official producers compress from 4 KiB on.
   *
   * @throws IllegalStateException if it cannot be unpacked
   */
  public static byte[] unpack(ByteBuffer body, int systemFlag) {
    int from = body.arrayOffset() + body.position();
    if ((systemFlag & COMPRESSED) == 0) {
      return Arrays.copyOfRange(body.array(), from, from + body.remaining());
    }
    if (!isOurs(systemFlag)) {
      throw new IllegalStateException(
          "the body is compressed with LZ4 or Zstandard, and this client has only zlib. Have its"
              + " producer use ZLIB, or receive it with the official client");
    }
    try (InputStream in =
        new InflaterInputStream(new ByteArrayInputStream(body.array(), from, body.remaining()))) {
      byte[] unpacked = in.readNBytes(MOST_UNPACKED_BYTES);
      if (in.read() >= 0) {
        throw new IllegalStateException("the body has more than 64 MiB when it is unpacked");
      }
      return unpacked;
    } catch (IOException e) {
      throw new IllegalStateException("the body is marked as compressed, and is damaged: " + e, e);
    }
  }
}
