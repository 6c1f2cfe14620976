package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openmessaging.MessagingAccessPoint;
import io.openmessaging.producer.Producer;

/** A process that ends between the two steps of its transactions. */
final class DoomedProducer {

  /** How it ends if all went as it should. */
  static final int DIED = 3;

  private DoomedProducer() {}

  /** Takes the address, the id of the producer, and a queue. */
  public static void main(String[] arguments) {
    MessagingAccessPoint accessPoint = Kit.accessPointOf(arguments[0], "PRODUCER_ID", arguments[1]);
    Producer producer = accessPoint.createProducer((message, context) -> context.unknown());
    producer.start();
    producer.prepare(producer.createMessage(arguments[2], "committed".getBytes(UTF_8)));
    producer.prepare(producer.createMessage(arguments[2], "rolled back".getBytes(UTF_8)));
    Runtime.getRuntime().halt(DIED);
  }
}
