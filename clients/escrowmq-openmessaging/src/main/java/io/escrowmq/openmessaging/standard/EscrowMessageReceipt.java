package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.LeasedDelivery;
import io.openmessaging.consumer.MessageReceipt;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The receipt with which a message is acknowledged.
 *
 * @param delivery null if the message was not received by a consumer
 */
record EscrowMessageReceipt(@Nullable LeasedDelivery delivery) implements MessageReceipt {

  /** The receipt of messages that were not received by a consumer. */
  static final EscrowMessageReceipt NOT_RECEIVED = new EscrowMessageReceipt(null);

  /** Acknowledges the messages of receipts. */
  static void acknowledge(List<MessageReceipt> receipts) {
    List<LeasedDelivery> deliveries = new ArrayList<>();
    for (MessageReceipt each : receipts) {
      if (!(each instanceof EscrowMessageReceipt ours) || ours.delivery == null) {
        throw new DriverException(
            DriverErrorCode.BAD_REQUEST,
            "this is not the receipt of a received message: pass getMessageReceipt() of a"
                + " received message");
      }
      deliveries.add(ours.delivery);
    }
    LeasedDelivery.acknowledge(deliveries);
  }
}
