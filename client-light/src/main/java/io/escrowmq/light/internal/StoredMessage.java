package io.escrowmq.light.internal;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.InflaterInputStream;

/**
 * A message as brokers store and hand it out; {@code docs/formats/remoting.md} draws it.
 *
 * @param earlierAttempts deliveries to the group before this one
 * @param body as it is stored, perhaps compressed; a view of the frame
 */
public record StoredMessage(
    String topic,
    int queue,
    long offset,
    int systemFlag,
    long bornMs,
    int earlierAttempts,
    ByteBuffer body,
    String properties) {

  /** A body that is larger when it is unpacked is refused. */
  public static final int MOST_UNPACKED_BYTES = 64 << 20;

  private static final int MAGIC_OF_LONG_TOPICS = 0xDAA320AB;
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
        all.add(of(Frames.take(in, in.getInt() - Integer.BYTES)));
      }
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("message " + all.size() + " is cut off", e);
    }
    return all;
  }

  private static StoredMessage of(ByteBuffer in) {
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
        topic, queue, offset, systemFlag, bornMs, earlierAttempts, body, properties);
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
    int kind = systemFlag & COMPRESSION;
    if (kind != 0 && kind != ZLIB) {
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
