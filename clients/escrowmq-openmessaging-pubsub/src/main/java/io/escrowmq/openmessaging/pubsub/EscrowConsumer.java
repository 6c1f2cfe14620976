package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.ConsumerFilter;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.LeasedDelivery;
import io.openmessaging.api.AsyncGenericMessageListener;
import io.openmessaging.api.AsyncMessageListener;
import io.openmessaging.api.ConsumeContext;
import io.openmessaging.api.Consumer;
import io.openmessaging.api.GenericMessageListener;
import io.openmessaging.api.MessageListener;
import io.openmessaging.api.MessageSelector;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Receives messages one at a time. Thread-safe. */
final class EscrowConsumer extends ListenerConsumerBase implements Consumer {

  EscrowConsumer(DriverSettings settings, DriverPayloadCodec driverPayloadCodec) {
    super(settings, driverPayloadCodec, 1);
  }

  @Override
  public void subscribe(String topic, @Nullable String tags, MessageListener listener) {
    subscribe(topic, FilterExpressions.of(tags), listener);
  }

  @Override
  public void subscribe(
      String topic, @Nullable MessageSelector selector, MessageListener listener) {
    subscribe(topic, FilterExpressions.of(selector), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable String tags, GenericMessageListener<T> listener) {
    subscribe(topic, FilterExpressions.of(tags), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable MessageSelector selector, GenericMessageListener<T> listener) {
    subscribe(topic, FilterExpressions.of(selector), listener);
  }

  @Override
  public void subscribe(String topic, @Nullable String tags, AsyncMessageListener listener) {
    subscribe(topic, FilterExpressions.of(tags), listener);
  }

  @Override
  public void subscribe(
      String topic, @Nullable MessageSelector selector, AsyncMessageListener listener) {
    subscribe(topic, FilterExpressions.of(selector), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable String tags, AsyncGenericMessageListener<T> listener) {
    subscribe(topic, FilterExpressions.of(tags), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable MessageSelector selector, AsyncGenericMessageListener<T> listener) {
    subscribe(topic, FilterExpressions.of(selector), listener);
  }

  private void subscribe(String topic, ConsumerFilter consumerFilter, MessageListener listener) {
    listen(
        topic,
        consumerFilter,
        (deliveries, deliverySettler) ->
            deliverySettler.settle(
                deliveries,
                listener.consume(
                    MessageMapping.received(deliveries.get(0).message()), new ConsumeContext())));
  }

  private <T> void subscribe(
      String topic, ConsumerFilter consumerFilter, GenericMessageListener<T> listener) {
    listen(
        topic,
        consumerFilter,
        (deliveries, deliverySettler) ->
            deliverySettler.settle(
                deliveries,
                listener.consume(
                    MessageMapping.received(
                        deliveries.get(0).message(), driverPayloadCodec(), listener.payloadClass()),
                    new ConsumeContext())));
  }

  private void subscribe(
      String topic, ConsumerFilter consumerFilter, AsyncMessageListener listener) {
    listenAsync(
        topic,
        consumerFilter,
        (delivery, context) ->
            listener.consume(MessageMapping.received(delivery.message()), context));
  }

  private <T> void subscribe(
      String topic, ConsumerFilter consumerFilter, AsyncGenericMessageListener<T> listener) {
    listenAsync(
        topic,
        consumerFilter,
        (delivery, context) ->
            listener.consume(
                MessageMapping.received(
                    delivery.message(), driverPayloadCodec(), listener.payloadClass()),
                context));
  }

  private void listenAsync(
      String topic,
      ConsumerFilter consumerFilter,
      BiConsumer<LeasedDelivery, AsyncCommitContext> listener) {
    listen(
        topic,
        consumerFilter,
        new AsyncListenerHandler(topic, settings().ackTimeoutMs(), listener));
  }
}
