package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.openmessaging.core.DriverMessageDraft;
import io.escrowmq.openmessaging.core.FetchedMessage;
import io.escrowmq.openmessaging.core.UserProperties;
import io.openmessaging.api.Message;
import io.openmessaging.api.Message.SystemPropKey;
import io.openmessaging.api.SendResult;
import io.openmessaging.api.TopicPartition;

/** Converts messages, results and partitions between the API's types and the server's. */
final class MessageMapping {

  private static final char PARTITION_NUMBER = '#';

  private MessageMapping() {}

  /** Converts a message for sending. */
  static DriverMessageDraft toServer(Message message) {
    DriverMessageDraft mapped = new DriverMessageDraft(message.getTopic(), message.getBody());
    for (String name : message.getUserProperties().stringPropertyNames()) {
      UserProperties.put(mapped, name, message.getUserProperties().getProperty(name));
    }
    mapped.put(PropertyCodec.TAG, message.getTag());
    mapped.put(PropertyCodec.KEYS, message.getKey());
    mapped.put(PropertyCodec.ORDERING_KEY, message.getShardingKey());
    if (message.getStartDeliverTime() > 0) {
      mapped.put(PropertyCodec.DELIVER_AT, Long.toString(message.getStartDeliverTime()));
    }
    return mapped;
  }

  /** After a successful send, sets the id on the message and fills in the result. */
  static <R extends SendResult> R stored(Message message, String id, R result) {
    message.setMsgID(id);
    result.setMessageId(id);
    result.setTopic(message.getTopic());
    return result;
  }

  /** Converts a received message. */
  static Message received(FetchedMessage message) {
    return fill(new Message(), message);
  }

  /** Converts a received message and deserializes its body. */
  static <T> ReceivedMessage<T> received(
      FetchedMessage message, DriverPayloadCodec driverPayloadCodec, Class<T> type) {
    return fill(
        new ReceivedMessage<>(
            driverPayloadCodec.deserialize(message.topic(), message.body(), type)),
        message);
  }

  /**
   * Copies an outgoing message and deserializes its body, for the application's {@code
   * GenericLocalTransactionExecuter}.
   */
  static <T> ReceivedMessage<T> toGenericMessage(
      Message message, DriverPayloadCodec driverPayloadCodec, Class<T> type) {
    ReceivedMessage<T> own =
        new ReceivedMessage<>(
            driverPayloadCodec.deserialize(message.getTopic(), message.getBody(), type));
    own.setTopic(message.getTopic());
    own.setBody(message.getBody());
    own.setSystemProperties(message.getSystemProperties());
    own.setUserProperties(message.getUserProperties());
    return own;
  }

  private static <M extends Message> M fill(M mapped, FetchedMessage message) {
    mapped.setTopic(message.topic());
    mapped.setBody(message.body());
    UserProperties.of(message).forEach(mapped::putUserProperties);
    mapped.setTag(message.property(PropertyCodec.TAG));
    mapped.setKey(message.property(PropertyCodec.KEYS));
    mapped.setMsgID(message.id());
    mapped.setShardingKey(message.property(PropertyCodec.ORDERING_KEY));
    mapped.setReconsumeTimes(message.earlierAttempts());
    mapped.setBornTimestamp(message.stored().bornMs());
    mapped.setBornHost(message.bornHost());
    String time = message.property(PropertyCodec.DELIVER_AT);
    if (time != null) {
      mapped.setStartDeliverTime(Long.parseLong(time));
    }
    mapped.putSystemProperties(
        SystemPropKey.CONSUMEOFFSET, Long.toString(message.stored().offset()));
    if (!message.broker().isEmpty()) {
      mapped.putSystemProperties(
          SystemPropKey.PARTITION, partition(message.partition()).getPartition());
    }
    return mapped;
  }

  static TopicPartition partition(QueueName queue) {
    return new TopicPartition(queue.topic(), queue.broker() + PARTITION_NUMBER + queue.id());
  }

  static QueueName queue(TopicPartition partition) {
    String name = partition.getPartition();
    int end = name.lastIndexOf(PARTITION_NUMBER);
    return new QueueName(
        partition.getTopic(), name.substring(0, end), Integer.parseInt(name.substring(end + 1)));
  }
}
