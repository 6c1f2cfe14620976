package io.escrowmq.light.internal;

import java.util.ArrayList;
import java.util.Base64;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The receipt by which a broker identifies one delivery of a popped message (source: {@code
 * ExtraInfoUtil} of Apache RocketMQ 5.x). Immutable.
 *
 * @param popCheckpoint the part shared by the messages of one queue in one pop response
 * @param expiryNanos when the lease expires, in {@link ClientClock#nanos} time
 */
public record LeaseReceipt(PopCheckpoint popCheckpoint, long offset, long expiryNanos) {

  /** The most bits that brokers accept in the offset bit set of a batch acknowledgement. */
  private static final int MAX_BITSET_BITS = 32 * 1024;

  /**
   * The part shared by the receipts of one queue in one response.
   *
   * @param start the offset of the first message
   * @param retry "0", unless Apache RocketMQ has copied the message into a retry topic
   */
  public record PopCheckpoint(
      int queue, long start, long popTimeMs, long invisibleMs, long generation, String retry) {

    /** Reads the checkpoint from the response to a pop or a lease change. */
    static PopCheckpoint of(InboundFrame response, int queue, long start, String retry) {
      return new PopCheckpoint(
          queue,
          start,
          response.number("popTime"),
          response.number("invisibleTime"),
          response.number("reviveQid"),
          retry);
    }

    private PopCheckpoint from(long otherStart) {
      return new PopCheckpoint(queue, otherStart, popTimeMs, invisibleMs, generation, retry);
    }
  }

  /** Returns the receipts of the messages in a pop response, in the same order. */
  public static List<LeaseReceipt> allOf(
      InboundFrame response, List<StoredMessage> messages, long nowNanos) {
    Map<Integer, PopCheckpoint> popCheckpoints = new HashMap<>();
    for (String entry : response.field("startOffsetInfo").split(";", -1)) {
      String[] parts = entry.split(" ", -1);
      if (parts.length == 3 && parts[0].equals("0")) {
        int queue = Integer.parseInt(parts[1]);
        popCheckpoints.put(queue, PopCheckpoint.of(response, queue, Long.parseLong(parts[2]), "0"));
      }
    }
    long expiryNanos = expiryOf(response, nowNanos);
    List<LeaseReceipt> all = new ArrayList<>(messages.size());
    for (StoredMessage message : messages) {
      Optional<String> own = PropertyCodec.find(message.properties(), PropertyCodec.RECEIPT);
      if (own.isPresent()) {
        all.add(parse(own.get(), expiryNanos));
      } else {
        PopCheckpoint popCheckpoint =
            popCheckpoints.computeIfAbsent(
                message.queue(), it -> PopCheckpoint.of(response, it, message.offset(), "0"));
        all.add(new LeaseReceipt(popCheckpoint, message.offset(), expiryNanos));
      }
    }
    return all;
  }

  private static long expiryOf(InboundFrame response, long nowNanos) {
    return nowNanos + TimeUnit.MILLISECONDS.toNanos(response.number("invisibleTime"));
  }

  private static LeaseReceipt parse(String text, long expiryNanos) {
    String[] parts = text.split(" ", -1);
    if (parts.length != 8) {
      throw new IllegalArgumentException(
          "malformed POP receipt: found " + parts.length + " fields instead of 8");
    }
    PopCheckpoint popCheckpoint =
        new PopCheckpoint(
            Integer.parseInt(parts[6]),
            Long.parseLong(parts[0]),
            Long.parseLong(parts[1]),
            Long.parseLong(parts[2]),
            Long.parseLong(parts[3]),
            parts[4]);
    return new LeaseReceipt(popCheckpoint, Long.parseLong(parts[7]), expiryNanos);
  }

  /**
   * Builds a request that makes the message invisible to the group for the given time, counted from
   * the request.
   */
  public OutboundRequest change(String group, String origin, String broker, long invisibleMs) {
    return request(ProtocolCodes.CHANGE_LEASE, group, origin, broker)
        .with("invisibleTime", invisibleMs);
  }

  /** Builds a request about this delivery of a message of the topic {@code origin}. */
  public OutboundRequest request(int code, String group, String origin, String broker) {
    String topic =
        popCheckpoint.retry().equals("0")
            ? origin
            : "%RETRY%" + group + (popCheckpoint.retry().equals("1") ? "_" : "+") + origin;
    String text =
        Stream.of(
                popCheckpoint.start(),
                popCheckpoint.popTimeMs(),
                popCheckpoint.invisibleMs(),
                popCheckpoint.generation(),
                popCheckpoint.retry(),
                broker,
                popCheckpoint.queue(),
                offset)
            .map(String::valueOf)
            .collect(Collectors.joining(" "));
    return new OutboundRequest(code)
        .with("consumerGroup", group)
        .with("topic", topic)
        .with("queueId", popCheckpoint.queue())
        .with("offset", offset)
        .with("extraInfo", text);
  }

  /** Returns the receipt that replaces this one after a lease change. */
  public LeaseReceipt changedBy(InboundFrame response, long nowNanos) {
    return new LeaseReceipt(
        PopCheckpoint.of(response, popCheckpoint.queue(), offset, popCheckpoint.retry()),
        offset,
        expiryOf(response, nowNanos));
  }

  /** Builds a batch acknowledgement for these receipts. */
  public static OutboundRequest acknowledgement(
      String group, String topic, String broker, List<LeaseReceipt> receipts) {
    Map<PopCheckpoint, BitSet> bits = new LinkedHashMap<>();
    for (LeaseReceipt receipt : receipts) {
      long distance = receipt.offset() - receipt.popCheckpoint().start();
      PopCheckpoint popCheckpoint =
          distance >= 0 && distance < MAX_BITSET_BITS
              ? receipt.popCheckpoint()
              : receipt.popCheckpoint().from(receipt.offset());
      bits.computeIfAbsent(popCheckpoint, unused -> new BitSet())
          .set((int) (receipt.offset() - popCheckpoint.start()));
    }
    StringBuilder json = new StringBuilder("{\"brokerName\":").append(JsonElement.quote(broker));
    String separator = ",\"acks\":[";
    for (Map.Entry<PopCheckpoint, BitSet> entry : bits.entrySet()) {
      PopCheckpoint popCheckpoint = entry.getKey();
      json.append(separator).append("{\"c\":").append(JsonElement.quote(group));
      json.append(",\"t\":")
          .append(JsonElement.quote(topic))
          .append(",\"r\":")
          .append(JsonElement.quote(popCheckpoint.retry()));
      json.append(",\"so\":")
          .append(popCheckpoint.start())
          .append(",\"q\":")
          .append(popCheckpoint.queue());
      json.append(",\"rq\":")
          .append(popCheckpoint.generation())
          .append(",\"pt\":")
          .append(popCheckpoint.popTimeMs());
      json.append(",\"it\":").append(popCheckpoint.invisibleMs()).append(",\"b\":\"");
      json.append(Base64.getEncoder().encodeToString(entry.getValue().toByteArray())).append("\"}");
      separator = ",";
    }
    return new OutboundRequest(ProtocolCodes.ACKNOWLEDGE).withBody(json.append("]}").toString());
  }
}
