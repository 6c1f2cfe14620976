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
 * The proof of one delivery, by which a broker knows it (source: {@code ExtraInfoUtil} of Apache
 * RocketMQ 5.x). Immutable.
 *
 * @param pop what the messages of one queue in one answer share
 * @param endsNanos when others may get the message, by {@link ClientClock#nanos}
 */
public record Receipt(Pop pop, long offset, long endsNanos) {

  /**
   * The longest bit set that brokers accept.
   */
  private static final int MOST_DISTANCE = 32 * 1024;

  /**
   * The part shared by the receipts of one queue in one response.
   * @param start the offset of the first message
   * @param retry "0", unless Apache RocketMQ has copied the message into a retry topic
   */
  public record Pop(
      int queue, long start, long popTimeMs, long invisibleMs, long generation, String retry) {

    /**
     * Reads the data from the response to a pop or a lease change.
     */
    static Pop of(Frame answer, int queue, long start, String retry) {
      return new Pop(
          queue,
          start,
          answer.number("popTime"),
          answer.number("invisibleTime"),
          answer.number("reviveQid"),
          retry);
    }

    private Pop from(long otherStart) {
      return new Pop(queue, otherStart, popTimeMs, invisibleMs, generation, retry);
    }
  }

  /**
   * Returns the receipts of the messages in a pop response, in the same order.
   */
  public static List<Receipt> allOf(Frame answer, List<StoredMessage> messages, long nowNanos) {
    Map<Integer, Pop> pops = new HashMap<>();
    for (String entry : answer.field("startOffsetInfo").split(";", -1)) {
      String[] parts = entry.split(" ", -1);
      if (parts.length == 3 && parts[0].equals("0")) {
        int queue = Integer.parseInt(parts[1]);
        pops.put(queue, Pop.of(answer, queue, Long.parseLong(parts[2]), "0"));
      }
    }
    long endsNanos = endOf(answer, nowNanos);
    List<Receipt> all = new ArrayList<>(messages.size());
    for (StoredMessage message : messages) {
      Optional<String> own = Properties.find(message.properties(), Properties.RECEIPT);
      if (own.isPresent()) {
        all.add(parse(own.get(), endsNanos));
      } else {
        Pop pop =
            pops.computeIfAbsent(message.queue(), it -> Pop.of(answer, it, message.offset(), "0"));
        all.add(new Receipt(pop, message.offset(), endsNanos));
      }
    }
    return all;
  }

  private static long endOf(Frame answer, long nowNanos) {
    return nowNanos + TimeUnit.MILLISECONDS.toNanos(answer.number("invisibleTime"));
  }

  private static Receipt parse(String text, long endsNanos) {
    String[] parts = text.split(" ", -1);
    if (parts.length != 8) {
      throw new IllegalArgumentException("a receipt of " + parts.length + " parts");
    }
    Pop pop =
        new Pop(
            Integer.parseInt(parts[6]),
            Long.parseLong(parts[0]),
            Long.parseLong(parts[1]),
            Long.parseLong(parts[2]),
            Long.parseLong(parts[3]),
            parts[4]);
    return new Receipt(pop, Long.parseLong(parts[7]), endsNanos);
  }

  /**
   * Builds a request that makes the message invisible to the group for the given time, counted from the request.
   */
  public Request change(String group, String origin, String broker, long invisibleMs) {
    return about(Codes.CHANGE_LEASE, group, origin, broker).with("invisibleTime", invisibleMs);
  }

  /**
   * Builds a request about this delivery of a message of the topic {@code origin}.
   */
  public Request about(int code, String group, String origin, String broker) {
    String topic =
        pop.retry().equals("0")
            ? origin
            : "%RETRY%" + group + (pop.retry().equals("1") ? "_" : "+") + origin;
    String text =
        Stream.of(
                pop.start(),
                pop.popTimeMs(),
                pop.invisibleMs(),
                pop.generation(),
                pop.retry(),
                broker,
                pop.queue(),
                offset)
            .map(String::valueOf)
            .collect(Collectors.joining(" "));
    return new Request(code)
        .with("consumerGroup", group)
        .with("topic", topic)
        .with("queueId", pop.queue())
        .with("offset", offset)
        .with("extraInfo", text);
  }

  /**
   * Returns the receipt that replaces this one after a lease change.
   */
  public Receipt changedBy(Frame answer, long nowNanos) {
    return new Receipt(
        Pop.of(answer, pop.queue(), offset, pop.retry()), offset, endOf(answer, nowNanos));
  }

  /**
   * Builds a batch acknowledgement for these receipts.
   */
  public static Request acknowledgement(
      String group, String topic, String broker, List<Receipt> receipts) {
    Map<Pop, BitSet> bits = new LinkedHashMap<>();
    for (Receipt receipt : receipts) {
      long distance = receipt.offset() - receipt.pop().start();
      Pop pop =
          distance >= 0 && distance < MOST_DISTANCE
              ? receipt.pop()
              : receipt.pop().from(receipt.offset());
      bits.computeIfAbsent(pop, unused -> new BitSet()).set((int) (receipt.offset() - pop.start()));
    }
    StringBuilder json = new StringBuilder("{\"brokerName\":").append(Json.quote(broker));
    String separator = ",\"acks\":[";
    for (Map.Entry<Pop, BitSet> entry : bits.entrySet()) {
      Pop pop = entry.getKey();
      json.append(separator).append("{\"c\":").append(Json.quote(group));
      json.append(",\"t\":")
          .append(Json.quote(topic))
          .append(",\"r\":")
          .append(Json.quote(pop.retry()));
      json.append(",\"so\":").append(pop.start()).append(",\"q\":").append(pop.queue());
      json.append(",\"rq\":").append(pop.generation()).append(",\"pt\":").append(pop.popTimeMs());
      json.append(",\"it\":").append(pop.invisibleMs()).append(",\"b\":\"");
      json.append(Base64.getEncoder().encodeToString(entry.getValue().toByteArray())).append("\"}");
      separator = ",";
    }
    return new Request(Codes.ACKNOWLEDGE).withBody(json.append("]}").toString());
  }
}
