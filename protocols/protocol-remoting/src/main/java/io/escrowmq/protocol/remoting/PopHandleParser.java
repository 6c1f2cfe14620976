package io.escrowmq.protocol.remoting;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.request.QueueIdConverter;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.escrowmq.spi.protocol.Delivery;
import java.util.ArrayList;
import java.util.Base64;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Parses the receipt handles with which POP consumers identify the messages that they acknowledge
 * or whose invisible time they change (source of names and formats: Apache RocketMQ 5.x, request
 * headers of the POP processors).
 */
final class PopHandleParser {

  private static final int HANDLE_FIELDS = 8;
  private static final int POP_TIME = 1;
  private static final int GENERATION = 3;

  /** The maximum number of messages in a batch acknowledgement, across all entries. */
  private static final int MAX_ACKS = 32 * 1024;

  private PopHandleParser() {}

  /** Returns the delivery that a request refers to. */
  static Delivery of(RequestFields request) {
    String[] handle = request.text("extraInfo").split(" ", -1);
    if (handle.length < HANDLE_FIELDS - 1) {
      throw badHandle("has " + handle.length + " parts instead of " + HANDLE_FIELDS, null);
    }
    try {
      return new Delivery(
          QueueIdConverter.of(request.text("topic"), request.number("queueId")),
          request.longNumber("offset"),
          Long.parseLong(handle[POP_TIME]),
          Integer.parseInt(handle[GENERATION]));
    } catch (NumberFormatException e) {
      throw badHandle("has a pop time or a revive queue that is not a number", e);
    }
  }

  private static ProtocolException badHandle(String reason, @Nullable Throwable cause) {
    return new ProtocolException(
        Fault.BAD_FIELD,
        "the header field 'extraInfo' "
            + reason
            + "; send the handle (property POP_CK) exactly as received with the message",
        cause);
  }

  /** Returns the deliveries of a batch acknowledgement, by consumer group. */
  static Map<String, List<Delivery>> byGroup(JsonObject body) {
    Map<String, List<Delivery>> deliveries = new LinkedHashMap<>();
    int count = 0;
    for (JsonObject entry : body.objects("acks")) {
      BitSet bits = bits(entry);
      count += bits.cardinality();
      if (count > MAX_ACKS) {
        throw tooManyAcks();
      }
      for (int bit = bits.nextSetBit(0); bit >= 0; bit = bits.nextSetBit(bit + 1)) {
        deliveries
            .computeIfAbsent(text(entry, "c", "consumerGroup"), _ -> new ArrayList<>())
            .add(
                new Delivery(
                    QueueIdConverter.of(
                        text(entry, "t", "topic"), (int) number(entry, "q", "queueId")),
                    number(entry, "so", "startOffset") + bit,
                    number(entry, "pt", "popTime"),
                    (int) number(entry, "rq", "reviveQueueId")));
      }
    }
    return deliveries;
  }

  private static BitSet bits(JsonObject entry) {
    String text = entry.textOr("b", entry.textOr("bitSet", ""));
    byte[] bytes;
    try {
      bytes = Base64.getDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      throw new ProtocolException(
          Fault.BAD_BODY, "the bit set of a batch acknowledgement is not base64", e);
    }
    // The length of the bit set is not limited, because a compacted topic has long gaps between
    // offsets. MAX_ACKS limits only the number of bits that are set.
    return BitSet.valueOf(bytes);
  }

  private static ProtocolException tooManyAcks() {
    return new ProtocolException(
        Fault.BAD_BODY,
        "a batch acknowledgement lists more than "
            + MAX_ACKS
            + " messages; split it into several requests");
  }

  /** Reads a JSON member by its short name, or by the long name that clients before 5.1.1 use. */
  private static String text(JsonObject entry, String name, String longName) {
    String text = entry.textOr(name, "");
    return text.isEmpty() ? entry.text(longName) : text;
  }

  private static long number(JsonObject entry, String name, String longName) {
    return entry.numberOr(name, entry.numberOr(longName, 0));
  }
}
