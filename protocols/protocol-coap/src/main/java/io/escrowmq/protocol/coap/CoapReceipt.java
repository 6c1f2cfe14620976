package io.escrowmq.protocol.coap;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** The receipt with which a consumer acknowledges a message, encoded as three path segments. */
record CoapReceipt(String group, Delivery delivery) {

  private static final int RADIX = Character.MAX_RADIX;

  List<String> levels() {
    String numbers =
        LongStream.of(
                delivery.queue().queue(),
                delivery.offset(),
                delivery.popTimeMs(),
                delivery.generation())
            .mapToObj(it -> Long.toString(it, RADIX))
            .collect(Collectors.joining("."));
    return List.of(group, delivery.queue().topic(), numbers);
  }

  static CoapReceipt of(List<String> levels) {
    String[] numbers = levels.size() == 3 ? levels.getLast().split("\\.", -1) : new String[0];
    try {
      if (numbers.length == 4 && !levels.getLast().contains("-")) {
        return new CoapReceipt(
            levels.getFirst(),
            new Delivery(
                new QueueId(levels.get(1), Integer.parseInt(numbers[0], RADIX)),
                Long.parseLong(numbers[1], RADIX),
                Long.parseLong(numbers[2], RADIX),
                Integer.parseInt(numbers[3], RADIX)));
      }
    } catch (IllegalArgumentException _) {
      throw invalid();
    }
    throw invalid();
  }

  private static BrokerException invalid() {
    return CoapResponses.invalid(
        "the receipt is invalid", "Use the Location-Path that came with the message.");
  }
}
