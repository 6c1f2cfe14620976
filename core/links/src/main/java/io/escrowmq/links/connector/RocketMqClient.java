package io.escrowmq.links.connector;

import io.escrowmq.light.internal.ClientFrameCodec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The read-only requests to one RocketMQ broker (source: Apache RocketMQ 4.x/5.x remoting
 * protocol).
 */
record RocketMqClient(LinkConnection connection, String broker) {

  private static final int GET_ALL_CONSUMER_OFFSETS = 43;

  /**
   * The consumer group for pulls. Every RocketMQ broker has this group. The pulls commit no offsets
   * for the group.
   */
  private static final String GROUP = "TOOLS_CONSUMER";

  private static final int SUSPEND_AND_SUBSCRIPTION_FLAGS = 0x2 | 0x4;
  private static final int LONG_POLL_MS = 15_000;
  private static final int MAX_PULL_MESSAGES = 1_000;
  private static final int MAX_PULL_BYTES = 256 << 10;

  /**
   * The result of a pull. {@code next} is the offset for the next pull, past any messages that the
   * broker has deleted; {@code end} is the queue's end offset.
   */
  record PulledPage(List<Message> messages, long next, long end) {}

  PulledPage pull(QueueId queue, long offset) {
    InboundFrame response =
        connection.call(
            about(ProtocolCodes.PULL, queue)
                .with("consumerGroup", GROUP)
                .with("queueOffset", offset)
                .with("maxMsgNums", MAX_PULL_MESSAGES)
                .with("maxMsgBytes", MAX_PULL_BYTES)
                .with("sysFlag", SUSPEND_AND_SUBSCRIPTION_FLAGS)
                .with("commitOffset", 0)
                .with("suspendTimeoutMillis", LONG_POLL_MS)
                .with("subscription", "*")
                .with("subVersion", 0)
                .with("expressionType", "TAG"),
            LONG_POLL_MS);
    if (!ProtocolCodes.NOTHING_PULLED.contains(response.code())) {
      List<Message> messages = split(connection.require(response).body(), offset);
      return new PulledPage(
          messages,
          messages.isEmpty() ? offset : messages.getLast().queueOffset() + 1,
          response.number("maxOffset"));
    }
    long end = response.number("maxOffset");
    if (end < offset) {
      throw shorterThanCopy(end, offset);
    }
    return new PulledPage(List.of(), Math.max(offset, response.number("minOffset")), end);
  }

  /**
   * Throws if the queue has lost copied messages, as in an asynchronous failover. The broker then
   * reuses their offsets, so copying on would omit the new messages.
   *
   * @param next the next offset to copy
   */
  void requireContinuation(QueueId queue, long next, MessageFingerprint last) {
    long end = endOffset(queue);
    if (end < next) {
      throw shorterThanCopy(end, next);
    }
    if (last.offset() >= 0) {
      requireSame(last, pull(queue, last.offset()).messages());
    }
  }

  /** Accepts a page without the copied offset, because retention may have deleted the message. */
  static void requireSame(MessageFingerprint copied, List<Message> page) {
    if (page.stream()
        .anyMatch(it ->
            it.queueOffset() == copied.offset() && !MessageFingerprint.of(it).equals(copied))) {
      throw offsetsReused(
          "RocketMQ has another message at offset %s than the one that was copied"
              .formatted(copied.offset()));
    }
  }

  private static BrokerException shorterThanCopy(long end, long next) {
    return offsetsReused(
        "the queue ends at offset %s in RocketMQ, but %s offsets were copied".formatted(end, next));
  }

  private static BrokerException offsetsReused(String evidence) {
    return new BrokerException(
        ErrorCode.ILLEGAL_OPERATION,
        evidence,
        "The RocketMQ broker has lost messages and reuses their offsets. Consume the rest of this queue in the old cluster.");
  }

  /**
   * Splits a pull response. RocketMQ does not verify checksums when it serves a pull. The result
   * ends before a damaged message, so that the intact messages are copied and the next pull fails
   * at the damaged one.
   */
  static List<Message> split(ByteBuffer records, long firstOffset) {
    List<Message> messages = new ArrayList<>();
    try {
      while (records.hasRemaining()) {
        messages.add(
            takeVerified(
                records, messages.isEmpty() ? firstOffset : messages.getLast().queueOffset() + 1));
      }
    } catch (BrokerException
        | IllegalArgumentException
        | IndexOutOfBoundsException
        | BufferUnderflowException e) {
      if (messages.isEmpty()) {
        throw e;
      }
    }
    return messages;
  }

  private static Message takeVerified(ByteBuffer records, long minOffset) {
    Message message =
        Message.wrap(ClientFrameCodec.take(records, records.getInt(records.position())));
    if (message.queueOffset() < minOffset) {
      throw new IllegalArgumentException("RocketMQ returned offsets out of order");
    }
    if (message.bodyCrc() != Message.crcOf(message.body())) {
      throw new BrokerException(
          ErrorCode.MESSAGE_ILLEGAL,
          "the body at offset %s in RocketMQ does not match its checksum"
              .formatted(message.queueOffset()),
          "Restore the RocketMQ broker's store from a replica, or consume the rest of this queue in the old cluster.");
    }
    return message;
  }

  long endOffset(QueueId queue) {
    return connection.request(about(ProtocolCodes.MAX_OFFSET, queue)).number("offset");
  }

  /** Returns the committed offsets by group and queue. */
  Map<String, Map<QueueId, Long>> consumerOffsets() {
    Map<String, Map<QueueId, Long>> offsets = new HashMap<>();
    connection
        .request(new OutboundRequest(GET_ALL_CONSUMER_OFFSETS))
        .jsonElement()
        .get("offsetTable")
        .members()
        .forEach((key, queues) -> {
          String[] topicAndGroup = key.split("@", 2);
          queues
              .members()
              .forEach((queue, offset) -> {
                int number = Integer.parseInt(queue);
                if (number >= 0 && topicAndGroup[0].length() <= QueueId.MAX_TOPIC_LENGTH) {
                  offsets
                      .computeIfAbsent(topicAndGroup[1], _ -> new HashMap<>())
                      .put(new QueueId(topicAndGroup[0], number), Long.parseLong(offset.text()));
                }
              });
        });
    return offsets;
  }

  private OutboundRequest about(int code, QueueId queue) {
    return new OutboundRequest(code)
        .with("topic", queue.topic())
        .with("queueId", queue.queue())
        .with("bname", broker);
  }
}
