package io.escrowmq.protocol.http;

import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.storage.QueueId;
import java.util.Optional;

/**
 * Names one delivery of a message, for consumers that give it back as it is: {@code 1}, queue,
 * offset, time and number of the hand-over, hexadecimal, then topic and broker, with dots between
 * them.
 *
 * @param broker that handed the message over
 */
record Receipt(Delivery delivery, String broker) {

  private static final String VERSION = "1";
  private static final String DOT = ".";
  private static final int PARTS = 7;
  private static final int HEX = 16;

  String text() {
    return String.join(
        DOT,
        VERSION,
        Integer.toHexString(delivery.queue().queue()),
        Long.toHexString(delivery.offset()),
        Long.toHexString(delivery.popTimeMs()),
        Integer.toHexString(delivery.generation()),
        delivery.queue().topic(),
        broker);
  }

  /** What a consumer means; empty if no server ever made such a receipt. */
  static Optional<Receipt> parse(String text) {
    // A topic has no dot in its name; what a broker is called is not known here.
    String[] parts = text.split("\\.", PARTS);
    if (parts.length != PARTS || !parts[0].equals(VERSION)) {
      return Optional.empty();
    }
    try {
      Receipt receipt =
          new Receipt(
              new Delivery(
                  new QueueId(parts[5], Integer.parseInt(parts[1], HEX)),
                  Long.parseLong(parts[2], HEX),
                  Long.parseLong(parts[3], HEX),
                  Integer.parseInt(parts[4], HEX)),
              parts[6]);
      // The parsers also take numbers with a sign, which no server writes.
      return receipt.text().equals(text) ? Optional.of(receipt) : Optional.empty();
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
