package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.Delivery;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.Problem;
import io.openmessaging.consumer.MessageReceipt;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The receipt with which a message is acknowledged.
 * @param delivery null if the message was not received by a consumer
 */
record Receipt(@Nullable Delivery delivery) implements MessageReceipt {

  /**
   * The receipt of messages that were not received by a consumer.
   */
  static final Receipt NOT_RECEIVED = new Receipt(null);

  /** Acknowledges the messages of receipts. */
  static void acknowledge(List<MessageReceipt> receipts) {
    List<Delivery> deliveries = new ArrayList<>();
    for (MessageReceipt each : receipts) {
      if (!(each instanceof Receipt ours) || ours.delivery == null) {
        throw new DriverException(
            Problem.BAD_REQUEST,
            "this is not the receipt of a received message: pass getMessageReceipt() of a" + " received message");
      }
      deliveries.add(ours.delivery);
    }
    Delivery.acknowledge(deliveries);
  }
}
