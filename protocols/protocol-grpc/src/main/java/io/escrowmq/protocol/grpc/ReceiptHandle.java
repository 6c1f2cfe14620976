package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.storage.QueueId;

/**
 * An opaque token that identifies one delivery of a message. The format is {@code 1}, the queue,
 * the offset, and the time and generation of the lease in hexadecimal, separated by dashes. The
 * topic is in the request.
 */
final class ReceiptHandle {

  private static final String VERSION = "1";
  private static final String SEPARATOR = "-";
  private static final int PARTS = 5;
  private static final int HEX = 16;

  private ReceiptHandle() {}

  static String of(Delivery delivery) {
    return String.join(
        SEPARATOR,
        VERSION,
        Integer.toHexString(delivery.queue().queue()),
        Long.toHexString(delivery.offset()),
        Long.toHexString(delivery.popTimeMs()),
        Integer.toHexString(delivery.generation()));
  }

  /**
   * Parses a handle.
   *
   * @throws CallException if this server cannot have issued the handle
   */
  static Delivery parse(String topic, String handle) {
    String[] parts = handle.split(SEPARATOR, PARTS + 1);
    if (parts.length != PARTS || !parts[0].equals(VERSION)) {
      throw malformed(handle);
    }
    try {
      return new Delivery(
          new QueueId(topic, Integer.parseInt(parts[1], HEX)),
          Long.parseLong(parts[2], HEX),
          Long.parseLong(parts[3], HEX),
          Integer.parseInt(parts[4], HEX));
    } catch (IllegalArgumentException _) {
      throw malformed(handle);
    }
  }

  private static CallException malformed(String handle) {
    return new CallException(
        Code.INVALID_RECEIPT_HANDLE,
        "this is not a receipt handle of this server: "
            + handle.substring(0, Math.min(handle.length(), 80))
            + "; send the handle exactly as it was delivered with the message");
  }
}
