package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.LeasedDelivery;
import io.escrowmq.openmessaging.core.PopReceiver;
import io.openmessaging.api.ConsumeContext;
import io.openmessaging.api.GenericMessage;
import io.openmessaging.api.Message;
import io.openmessaging.api.MessageSelector;
import io.openmessaging.api.batch.BatchConsumer;
import io.openmessaging.api.batch.BatchMessageListener;
import io.openmessaging.api.batch.GenericBatchMessageListener;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives messages in batches. All messages of a batch are acknowledged or retried together.
 * Thread-safe.
 */
final class EscrowBatchConsumer extends ListenerConsumerBase implements BatchConsumer {

  EscrowBatchConsumer(DriverSettings settings, DriverPayloadCodec driverPayloadCodec) {
    super(settings, driverPayloadCodec, PopReceiver.MAX_BATCH_SIZE);
  }

  @Override
  public void subscribe(String topic, @Nullable String tags, BatchMessageListener listener) {
    listen(
        topic,
        MessageSelector.byTag(tags),
        deliveries -> {
          List<Message> messages = new ArrayList<>();
          for (LeasedDelivery each : deliveries) {
            messages.add(MessageMapping.received(each.message()));
          }
          settle(deliveries, listener.consume(messages, new ConsumeContext()));
        });
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable String tags, GenericBatchMessageListener<T> listener) {
    listen(
        topic,
        MessageSelector.byTag(tags),
        deliveries -> {
          List<GenericMessage<T>> messages = new ArrayList<>();
          for (LeasedDelivery each : deliveries) {
            messages.add(
                MessageMapping.received(
                    each.message(), driverPayloadCodec(), listener.payloadClass()));
          }
          settle(deliveries, listener.consume(messages, new ConsumeContext()));
        });
  }
}
