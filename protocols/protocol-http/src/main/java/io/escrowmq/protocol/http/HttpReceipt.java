package io.escrowmq.protocol.http;

import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices.CommittedRow;
import io.escrowmq.spi.storage.QueueId;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An opaque token that identifies one delivery of a message. The format is {@code 1}, the queue,
 * the offset, and the time and generation of the lease in hexadecimal, then the topic and the
 * broker, separated by dots. The SQL routines put the id of their database and a row before it,
 * each followed by a tilde.
 *
 * @param broker the broker that delivered the message
 */
record HttpReceipt(Delivery delivery, String broker, Optional<CommittedRow> row) {

  private static final String VERSION = "1";
  private static final String DOT = ".";
  private static final int PARTS = 7;
  private static final int HEX = 16;

  private static final Pattern WITH_ROW =
      Pattern.compile(
          "([0-9a-f]{32})~(i-[0-9a-f]{2,2040}-[0-9a-f]{2,2040}|s-[0-9a-f]{32}-[A-Z]{1,9})~(.*)");

  HttpReceipt(Delivery delivery, String broker) {
    this(delivery, broker, Optional.empty());
  }

  /** Returns the receipt as the server issues it, without a row. */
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

  /** Parses a receipt; empty if no server could have issued it. */
  static Optional<HttpReceipt> parse(String text) {
    Matcher parts = WITH_ROW.matcher(text);
    if (!parts.matches()) {
      return parseIssued(text);
    }
    Optional<CommittedRow> row = Optional.of(new CommittedRow(parts.group(1), parts.group(2)));
    return parseIssued(parts.group(3)).map(it -> new HttpReceipt(it.delivery(), it.broker(), row));
  }

  private static Optional<HttpReceipt> parseIssued(String text) {
    // A topic name contains no dot, but a broker name might.
    String[] parts = text.split("\\.", PARTS);
    if (parts.length != PARTS || !parts[0].equals(VERSION)) {
      return Optional.empty();
    }
    try {
      HttpReceipt receipt =
          new HttpReceipt(
              new Delivery(
                  new QueueId(parts[5], Integer.parseInt(parts[1], HEX)),
                  Long.parseLong(parts[2], HEX),
                  Long.parseLong(parts[3], HEX),
                  Integer.parseInt(parts[4], HEX)),
              parts[6]);
      // Only the canonical form is accepted, because the number parsers also allow a sign, which no
      // server writes.
      return receipt.text().equals(text) ? Optional.of(receipt) : Optional.empty();
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
