package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openmessaging.MessagingAccessPoint;
import io.openmessaging.producer.Producer;

/** A producer process that exits between the two phases of its transactions. */
final class DoomedProducer {

  /** The exit code of the planned crash. */
  static final int DIED = 3;

  private DoomedProducer() {}

  /** The arguments are the access point's URL, the producer id and a queue name. */
  public static void main(String[] arguments) {
    MessagingAccessPoint accessPoint = Kit.accessPointOf(arguments[0], "PRODUCER_ID", arguments[1]);
    Producer producer = accessPoint.createProducer((message, context) -> context.unknown());
    producer.start();
    producer.prepare(producer.createMessage(arguments[2], "committed".getBytes(UTF_8)));
    producer.prepare(producer.createMessage(arguments[2], "rolled back".getBytes(UTF_8)));
    Runtime.getRuntime().halt(DIED);
  }
}
