package io.escrowmq.protocol.remoting.request;

import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Decodes the body of request 320 (Apache RocketMQ remoting protocol). Each message consists of
 * {@code int32} size, {@code int32} magic, {@code int32} CRC (both ignored), {@code int32} flag,
 * {@code int32} body length and body, {@code int16} properties length and properties. There is no
 * topic or queue.
 */
public final class BatchBodyDecoder {
  /** The maximum number of messages in one batch. */
  public static final int MAX_MESSAGES = 65_536;

  private static final int FIXED_BYTES = 4 + 4 + 4 + 4 + 4 + 2;

  private BatchBodyDecoder() {}

  /**
   * One message of a batch.
   *
   * @param flag the application's flag
   * @param body a view of the batch buffer
   * @param properties the properties in text form
   */
  public record Entry(int flag, ByteBuffer body, String properties) {}

  /**
   * Splits a batch into its messages.
   *
   * @throws ProtocolException if the lengths are inconsistent
   */
  public static List<Entry> decode(ByteBuffer batch) {
    ByteBuffer in = batch.slice();
    List<Entry> entries = new ArrayList<>();
    while (in.hasRemaining()) {
      if (entries.size() == MAX_MESSAGES) {
        throw invalidBatch(
            entries,
            "the batch holds more than " + MAX_MESSAGES + " messages; send smaller batches");
      }
      entries.add(next(in, entries));
    }
    if (entries.isEmpty()) {
      throw invalidBatch(entries, "the batch is empty");
    }
    return entries;
  }

  private static Entry next(ByteBuffer in, List<Entry> before) {
    int available = in.remaining();
    if (available < FIXED_BYTES) {
      throw invalidBatch(
          before, available + " bytes are left, but a message takes at least " + FIXED_BYTES);
    }
    int start = in.position();
    int size = in.getInt(start);
    if (size < FIXED_BYTES || size > available) {
      throw invalidBatch(before, "its size is " + size + " with " + available + " bytes left");
    }
    in.position(start + size);
    int flag = in.getInt(start + 12);
    int bodyBytes = in.getInt(start + 16);
    if (bodyBytes < 0 || bodyBytes > size - FIXED_BYTES) {
      throw invalidBatch(before, "its body length is " + bodyBytes + " in a record of " + size);
    }
    int propertiesAt = 20 + bodyBytes;
    int propertiesBytes = in.getShort(start + propertiesAt);
    if (propertiesBytes < 0 || propertiesAt + 2 + propertiesBytes != size) {
      throw invalidBatch(
          before, "its properties length is " + propertiesBytes + " in a record of " + size);
    }
    byte[] properties = new byte[propertiesBytes];
    in.get(start + propertiesAt + 2, properties);
    return new Entry(flag, in.slice(start + 20, bodyBytes), text(properties, before));
  }

  private static String text(byte[] utf8, List<Entry> before) {
    String text = new String(utf8, StandardCharsets.UTF_8);
    // The lenient decoding above turns invalid bytes into U+FFFD. The sender may also have written
    // that character, so a text that contains it is decoded again strictly.
    if (text.indexOf('\uFFFD') < 0) {
      return text;
    }
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8)).toString();
    } catch (CharacterCodingException e) {
      throw new ProtocolException(
          Fault.BAD_BODY,
          "message " + before.size() + " of the batch: its properties are not valid UTF-8",
          e);
    }
  }

  private static ProtocolException invalidBatch(List<Entry> before, String reason) {
    return new ProtocolException(
        Fault.BAD_BODY, "message " + before.size() + " of the batch: " + reason);
  }
}
