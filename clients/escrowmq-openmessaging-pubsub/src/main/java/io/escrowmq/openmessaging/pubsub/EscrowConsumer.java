package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.Delivery;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.Selection;
import io.openmessaging.api.AsyncGenericMessageListener;
import io.openmessaging.api.AsyncMessageListener;
import io.openmessaging.api.ConsumeContext;
import io.openmessaging.api.Consumer;
import io.openmessaging.api.GenericMessageListener;
import io.openmessaging.api.MessageListener;
import io.openmessaging.api.MessageSelector;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives messages one at a time. Thread-safe.
 */
final class EscrowConsumer extends ListeningService implements Consumer {

  EscrowConsumer(DriverSettings settings, Payloads payloads) {
    super(settings, payloads, 1);
  }

  @Override
  public void subscribe(String topic, @Nullable String tags, MessageListener listener) {
    subscribe(topic, Selections.of(tags), listener);
  }

  @Override
  public void subscribe(
      String topic, @Nullable MessageSelector selector, MessageListener listener) {
    subscribe(topic, Selections.of(selector), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable String tags, GenericMessageListener<T> listener) {
    subscribe(topic, Selections.of(tags), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable MessageSelector selector, GenericMessageListener<T> listener) {
    subscribe(topic, Selections.of(selector), listener);
  }

  @Override
  public void subscribe(String topic, @Nullable String tags, AsyncMessageListener listener) {
    subscribe(topic, Selections.of(tags), listener);
  }

  @Override
  public void subscribe(
      String topic, @Nullable MessageSelector selector, AsyncMessageListener listener) {
    subscribe(topic, Selections.of(selector), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable String tags, AsyncGenericMessageListener<T> listener) {
    subscribe(topic, Selections.of(tags), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable MessageSelector selector, AsyncGenericMessageListener<T> listener) {
    subscribe(topic, Selections.of(selector), listener);
  }

  private void subscribe(String topic, Selection selection, MessageListener listener) {
    listen(
        topic,
        selection,
        (deliveries, settling) ->
            settling.settle(
                deliveries,
                listener.consume(
                    MessageMapping.received(deliveries.get(0).message()), new ConsumeContext())));
  }

  private <T> void subscribe(
      String topic, Selection selection, GenericMessageListener<T> listener) {
    listen(
        topic,
        selection,
        (deliveries, settling) ->
            settling.settle(
                deliveries,
                listener.consume(
                    MessageMapping.received(
                        deliveries.get(0).message(), payloads(), listener.payloadClass()),
                    new ConsumeContext())));
  }

  private void subscribe(String topic, Selection selection, AsyncMessageListener listener) {
    later(
        topic,
        selection,
        (delivery, context) ->
            listener.consume(MessageMapping.received(delivery.message()), context));
  }

  private <T> void subscribe(
      String topic, Selection selection, AsyncGenericMessageListener<T> listener) {
    later(
        topic,
        selection,
        (delivery, context) ->
            listener.consume(
                MessageMapping.received(delivery.message(), payloads(), listener.payloadClass()),
                context));
  }

  private void later(
      String topic, Selection selection, BiConsumer<Delivery, LaterCommit> listener) {
    listen(topic, selection, new LaterWork(topic, settings().ackTimeoutMs(), listener));
  }
}
