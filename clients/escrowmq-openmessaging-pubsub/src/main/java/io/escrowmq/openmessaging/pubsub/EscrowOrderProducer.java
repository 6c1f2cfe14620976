package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.openmessaging.api.Message;
import io.openmessaging.api.SendResult;
import io.openmessaging.api.order.OrderProducer;

/** Sends ordered messages. Thread-safe. */
final class EscrowOrderProducer extends PubSubProducerBase implements OrderProducer {

  EscrowOrderProducer(DriverSettings settings, DriverPayloadCodec driverPayloadCodec) {
    super(settings, driverPayloadCodec);
  }

  @Override
  public SendResult send(Message message, String shardingKey) {
    return PubSubExceptions.translated(() -> {
      var mapped = MessageMapping.toServer(message);
      mapped.put(PropertyCodec.ORDERING_KEY, shardingKey);
      return send(message, mapped);
    });
  }
}
