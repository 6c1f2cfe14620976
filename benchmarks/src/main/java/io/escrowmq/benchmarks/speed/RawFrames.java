package io.escrowmq.benchmarks.speed;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.escrowmq.benchmarks.harness.SendRequests;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.SerializeType;

/**
 * A ring of send requests that the official client's classes have encoded in advance, with binary
 * headers. Each use of a frame writes a new request number and new message ids into it, so that the
 * server indexes the ids as it does for a real producer. Not thread-safe.
 */
final class RawFrames {

  /**
   * The offset of the request id ({@code opaque}) in a frame. It follows the frame length, the
   * header length, the request code, the language and the version.
   */
  private static final int OPAQUE_OFFSET = 4 + 4 + 2 + 1 + 2;

  private static final int COUNTER_DIGITS = 12;
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private final int messagesPerFrame;
  private final int capacity;
  private final int frameBytes;
  private final ByteBuffer ring;

  /**
   * For each message id in a frame, the offset of the id's last 12 hexadecimal digits, which are
   * overwritten with a counter.
   */
  private final int[] counterOffsets;

  private final byte[] digits = new byte[COUNTER_DIGITS];
  private long nextFrame;
  private long nextId;

  /** Encodes {@code capacity} frames, which address the topic's queues in turn. */
  RawFrames(TopicSpec topic, int messagesPerFrame, int capacity) {
    this.messagesPerFrame = messagesPerFrame;
    this.capacity = capacity;
    String idPrefix = "7F00" + HEX.toHexDigits(ThreadLocalRandom.current().nextLong());
    String id = idPrefix + "0".repeat(COUNTER_DIGITS);
    List<ByteBuffer> byQueue = new ArrayList<>();
    for (int queue = 0; queue < RemotingBroker.QUEUES; queue++) {
      byQueue.add(encode(topic, queue, id, messagesPerFrame));
    }
    this.frameBytes = byQueue.getFirst().remaining();
    this.counterOffsets = offsetsAfter(idPrefix, byQueue.getFirst().duplicate());
    this.ring = ByteBuffer.allocateDirect(Math.multiplyExact(capacity, frameBytes));
    for (int i = 0; i < capacity; i++) {
      ring.put(byQueue.get(i % byQueue.size()).duplicate());
    }
  }

  private static ByteBuffer encode(TopicSpec topic, int queue, String id, int messages) {
    Message message = new Message(topic.name(), topic.body());
    MessageAccessor.putProperty(message, MessageConst.PROPERTY_UNIQ_CLIENT_MESSAGE_ID_KEYIDX, id);
    boolean batch = messages > 1;
    String properties = MessageDecoder.messageProperties2String(message.getProperties());
    RemotingCommand command = SendRequests.create(topic.name(), queue, properties, batch);
    command.setSerializeTypeCurrentRPC(SerializeType.ROCKETMQ);
    command.setBody(
        batch
            ? MessageDecoder.encodeMessages(Collections.nCopies(messages, message))
            : message.getBody());
    return command.encode();
  }

  private static int[] offsetsAfter(String marker, ByteBuffer frame) {
    return Pattern.compile(marker)
        .matcher(ISO_8859_1.decode(frame))
        .results()
        .mapToInt(MatchResult::end)
        .toArray();
  }

  int messagesPerFrame() {
    return messagesPerFrame;
  }

  int capacity() {
    return capacity;
  }

  /**
   * Returns the next frames, ready to be written: at least one and at most {@code maxFrames}. The
   * buffer is valid until the next call.
   */
  ByteBuffer next(int maxFrames) {
    int first = (int) (nextFrame % capacity);
    int count = Math.min(maxFrames, capacity - first);
    ring.clear();
    for (int start = first * frameBytes;
        start < (first + count) * frameBytes;
        start += frameBytes) {
      ring.putInt(start + OPAQUE_OFFSET, (int) nextFrame++);
      for (int offset : counterOffsets) {
        ring.put(start + offset, hexDigits(nextId++));
      }
    }
    return ring.limit((first + count) * frameBytes).position(first * frameBytes);
  }

  private byte[] hexDigits(long value) {
    for (int i = 0; i < COUNTER_DIGITS; i++) {
      digits[COUNTER_DIGITS - 1 - i] = (byte) HEX.toLowHexDigit((int) (value >>> (4 * i)));
    }
    return digits;
  }

  int frameBytes() {
    return frameBytes;
  }
}
