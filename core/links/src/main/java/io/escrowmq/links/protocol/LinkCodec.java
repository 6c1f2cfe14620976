package io.escrowmq.links.protocol;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.CompressionFormat;
import io.escrowmq.codec.ZlibCodec;
import io.escrowmq.spi.storage.QueueId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Frames and compresses request bodies. Malformed input causes an {@link IllegalArgumentException}.
 */
public final class LinkCodec {

  private static final int VERSION = 1;
  private static final int MIN_COMPRESSED_BYTES = 512;
  private static final int COMPRESSION_LEVEL = 4;
  private static final long MAX_OFFSET = 1L << 62;

  private LinkCodec() {}

  /** Returns a body with the fields that {@code contents} writes. */
  public static byte[] encode(Consumer<ByteWriter> contents) {
    ByteWriter fields = new ByteWriter();
    contents.accept(fields);
    byte[] plain = fields.toArray();
    byte[] sent = plain.length < MIN_COMPRESSED_BYTES ? plain : compressIfSmaller(plain);
    return new ByteWriter()
        .number(VERSION)
        .number(plain.length)
        .flag(sent.length < plain.length)
        .raw(sent)
        .toArray();
  }

  private static byte[] compressIfSmaller(byte[] plain) {
    byte[] compressed = ZlibCodec.compress(plain, COMPRESSION_LEVEL);
    return compressed.length < plain.length ? compressed : plain;
  }

  /** Returns the number of bytes that {@link #decode} decompresses at most. */
  public static int uncompressedSize(byte[] body) {
    return new ByteReader(body).version(VERSION).between(0, LinkLimits.MAX_BODY_BYTES);
  }

  /**
   * Decodes a body. Fields after the known ones are ignored, so that later versions can add some.
   */
  public static <T> T decode(byte[] body, Function<ByteReader, T> contents) {
    ByteReader in = new ByteReader(body).version(VERSION);
    int length = in.between(0, LinkLimits.MAX_BODY_BYTES);
    if (!in.flag()) {
      return contents.apply(new ByteReader(in.raw(length)));
    }
    try {
      // Reading past the end verifies the stream's checksum.
      byte[] plain = CompressionFormat.ZLIB.prefix(ByteBuffer.wrap(in.rest()), length + 1);
      if (plain.length != length) {
        throw in.malformed("the body does not have its declared size");
      }
      return contents.apply(new ByteReader(plain));
    } catch (IOException e) {
      throw new IllegalArgumentException("the body cannot be decompressed: " + e.getMessage(), e);
    }
  }

  static <T> List<T> list(ByteReader in, int maxSize, Function<ByteReader, T> each) {
    return in.list(in.between(0, maxSize), each);
  }

  /** Writes a map as the last field of a body. An empty map takes no bytes. */
  static <K, V> void writeOptional(
      Map<K, V> map, ByteWriter out, BiConsumer<Map.Entry<K, V>, ByteWriter> entry) {
    if (!map.isEmpty()) {
      out.list(map.entrySet(), entry);
    }
  }

  /** Reads the result of {@link #writeOptional}. */
  static <K, V> Map<K, V> readOptional(
      ByteReader in, Function<ByteReader, K> key, Function<ByteReader, V> value) {
    return in.hasMore() ? readMap(in, new HashMap<>(), key, value) : Map.of();
  }

  /** Reads a list of keys and values into the given map, and returns that map. */
  static <K, V> Map<K, V> readMap(
      ByteReader in, Map<K, V> map, Function<ByteReader, K> key, Function<ByteReader, V> value) {
    for (int left = in.between(0, LinkLimits.MAX_QUEUES); left > 0; left--) {
      map.put(key.apply(in), value.apply(in));
    }
    return map;
  }

  static <T> T oneOf(ByteReader in, T[] values) {
    return values[in.between(0, values.length - 1)];
  }

  static <T> int indexOf(T value, T[] values) {
    return Arrays.asList(values).indexOf(value);
  }

  static String name(ByteReader in) {
    String name = in.text();
    if (name.isEmpty()
        || name.length() > QueueId.MAX_TOPIC_LENGTH
        || !TopicNames.legalCharacters(name)) {
      throw in.malformed("the name of a topic or broker is invalid");
    }
    return name;
  }

  static String text(ByteReader in) {
    return LinkLimits.printable(in.text());
  }

  static long offset(ByteReader in) {
    long offset = in.number();
    if (offset < 0 || offset > MAX_OFFSET) {
      throw in.malformed("an offset is " + offset);
    }
    return offset;
  }

  static QueueId queue(ByteReader in) {
    return new QueueId(name(in), in.count());
  }

  static ByteWriter write(QueueId queue, ByteWriter out) {
    return out.text(queue.topic()).number(queue.queue());
  }
}
