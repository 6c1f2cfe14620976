package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.Delivery;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.Receiver;
import io.openmessaging.api.ConsumeContext;
import io.openmessaging.api.GenericMessage;
import io.openmessaging.api.Message;
import io.openmessaging.api.batch.BatchConsumer;
import io.openmessaging.api.batch.BatchMessageListener;
import io.openmessaging.api.batch.GenericBatchMessageListener;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives messages in batches. All messages of a batch are acknowledged or retried together. Thread-safe.
 */
final class EscrowBatchConsumer extends ListeningService implements BatchConsumer {

  EscrowBatchConsumer(DriverSettings settings, Payloads payloads) {
    super(settings, payloads, Receiver.MOST_AT_ONCE);
  }

  @Override
  public void subscribe(String topic, @Nullable String tags, BatchMessageListener listener) {
    listen(
        topic,
        Selections.of(tags),
        (deliveries, settling) -> {
          List<Message> messages = new ArrayList<>();
          for (Delivery each : deliveries) {
            messages.add(MessageMapping.received(each.message()));
          }
          settling.settle(deliveries, listener.consume(messages, new ConsumeContext()));
        });
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable String tags, GenericBatchMessageListener<T> listener) {
    listen(
        topic,
        Selections.of(tags),
        (deliveries, settling) -> {
          List<GenericMessage<T>> messages = new ArrayList<>();
          for (Delivery each : deliveries) {
            messages.add(
                MessageMapping.received(each.message(), payloads(), listener.payloadClass()));
          }
          settling.settle(deliveries, listener.consume(messages, new ConsumeContext()));
        });
  }
}
