package io.escrowmq.openmessaging.pubsub;

import io.openmessaging.api.Message;
import io.openmessaging.api.MessageBuilder;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds a message. Not thread-safe. */
final class EscrowMessageBuilder<T> implements MessageBuilder<T> {

  private final DriverPayloadCodec driverPayloadCodec;
  private final Map<String, String> properties = new LinkedHashMap<>();
  private @Nullable String topic;
  private @Nullable String key;
  private @Nullable String tags;
  private @Nullable String shardingKey;
  private @Nullable T value;

  EscrowMessageBuilder(DriverPayloadCodec driverPayloadCodec) {
    this.driverPayloadCodec = driverPayloadCodec;
  }

  @Override
  public MessageBuilder<T> withTopic(@Nullable String name) {
    topic = name;
    return this;
  }

  @Override
  public MessageBuilder<T> withKey(@Nullable String text) {
    key = text;
    return this;
  }

  @Override
  public MessageBuilder<T> withTags(@Nullable String text) {
    tags = text;
    return this;
  }

  @Override
  public MessageBuilder<T> withShardingKey(@Nullable String text) {
    shardingKey = text;
    return this;
  }

  @Override
  public MessageBuilder<T> withProperty(String name, String text) {
    properties.put(name, text);
    return this;
  }

  @Override
  public MessageBuilder<T> withValue(@Nullable T object) {
    value = object;
    return this;
  }

  @Override
  public @Nullable String getTopic() {
    return topic;
  }

  @Override
  public Message build() {
    return PubSubExceptions.translated(() -> {
      Message message = new Message(topic, tags, key, driverPayloadCodec.serialize(topic, value));
      message.setShardingKey(shardingKey);
      properties.forEach(message::putUserProperties);
      return message;
    });
  }
}
