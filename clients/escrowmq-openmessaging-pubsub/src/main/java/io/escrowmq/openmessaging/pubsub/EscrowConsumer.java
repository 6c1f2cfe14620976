package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.FetchedMessage;
import io.openmessaging.api.Action;
import io.openmessaging.api.AsyncConsumeContext;
import io.openmessaging.api.AsyncGenericMessageListener;
import io.openmessaging.api.AsyncMessageListener;
import io.openmessaging.api.ConsumeContext;
import io.openmessaging.api.Consumer;
import io.openmessaging.api.GenericMessageListener;
import io.openmessaging.api.MessageListener;
import io.openmessaging.api.MessageSelector;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Receives messages one at a time. Thread-safe. */
final class EscrowConsumer extends ListenerConsumerBase implements Consumer {

  EscrowConsumer(DriverSettings settings, DriverPayloadCodec driverPayloadCodec) {
    super(settings, driverPayloadCodec, 1);
  }

  @Override
  public void subscribe(String topic, @Nullable String tags, MessageListener listener) {
    subscribe(topic, MessageSelector.byTag(tags), listener);
  }

  @Override
  public void subscribe(
      String topic, @Nullable MessageSelector selector, MessageListener listener) {
    listenOneByOne(
        topic,
        selector,
        message -> listener.consume(MessageMapping.received(message), new ConsumeContext()));
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable String tags, GenericMessageListener<T> listener) {
    subscribe(topic, MessageSelector.byTag(tags), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable MessageSelector selector, GenericMessageListener<T> listener) {
    listenOneByOne(
        topic,
        selector,
        message ->
            listener.consume(
                MessageMapping.received(message, driverPayloadCodec(), listener.payloadClass()),
                new ConsumeContext()));
  }

  @Override
  public void subscribe(String topic, @Nullable String tags, AsyncMessageListener listener) {
    subscribe(topic, MessageSelector.byTag(tags), listener);
  }

  @Override
  public void subscribe(
      String topic, @Nullable MessageSelector selector, AsyncMessageListener listener) {
    listenAsync(
        topic,
        selector,
        (message, context) -> listener.consume(MessageMapping.received(message), context));
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable String tags, AsyncGenericMessageListener<T> listener) {
    subscribe(topic, MessageSelector.byTag(tags), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable MessageSelector selector, AsyncGenericMessageListener<T> listener) {
    listenAsync(
        topic,
        selector,
        (message, context) ->
            listener.consume(
                MessageMapping.received(message, driverPayloadCodec(), listener.payloadClass()),
                context));
  }

  private void listenOneByOne(
      String topic, @Nullable MessageSelector selector, Function<FetchedMessage, Action> listener) {
    listen(
        topic,
        selector,
        deliveries -> settle(deliveries, listener.apply(deliveries.get(0).message())));
  }

  private void listenAsync(
      String topic,
      @Nullable MessageSelector selector,
      BiConsumer<FetchedMessage, AsyncConsumeContext> listener) {
    listen(topic, selector, new AsyncListenerHandler(topic, settings().ackTimeoutMs(), listener));
  }
}
