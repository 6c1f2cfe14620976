package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.openmessaging.core.DriverConnection;
import io.escrowmq.openmessaging.core.DriverMessageDraft;
import io.escrowmq.openmessaging.core.FetchedMessage;
import io.escrowmq.openmessaging.core.LeasedDelivery;
import io.escrowmq.openmessaging.core.UserProperties;
import io.openmessaging.extension.ExtensionHeader;
import io.openmessaging.message.Header;
import io.openmessaging.message.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Converts between OpenMessaging messages and server messages. Headers that the server has no field
 * for are carried in driver properties. Thread-safe.
 */
final class MessageMapping {

  private static final String PREFIX = UserProperties.DRIVER_PREFIX;
  private static final String BORN_TIMESTAMP = PREFIX + "BORN_TIMESTAMP";
  private static final String BORN_HOST = PREFIX + "BORN_HOST";
  private static final String PRIORITY = PREFIX + "PRIORITY";
  private static final String DURABILITY = PREFIX + "DURABILITY";
  private static final String COMPRESSION = PREFIX + "COMPRESSION";
  private static final String CORRELATION_ID = PREFIX + "CORRELATION_ID";
  private static final String TRANSACTION_ID = PREFIX + "TRANSACTION_ID";
  private static final String TRACE_ID = PREFIX + "TRACE_ID";
  private static final String DELAY_TIME = PREFIX + "DELAY_TIME";
  private static final String EXPIRE_TIME = PREFIX + "EXPIRE_TIME";

  private final QueueNames names;
  private final DriverConnection connection;
  private final Map<String, List<QueueName>> partitions = new ConcurrentHashMap<>();

  MessageMapping(QueueNames names, DriverConnection connection) {
    this.names = names;
    this.connection = connection;
  }

  /**
   * Converts a message for sending.
   *
   * @param topic the target topic, which differs from the message's destination for a routed copy
   */
  DriverMessageDraft toServer(Message message, String topic) {
    DriverMessageDraft mapped = new DriverMessageDraft(topic, message.getData());
    for (String name : message.properties().keySet()) {
      UserProperties.put(mapped, name, String.valueOf(message.properties().getString(name)));
    }
    Header header = message.header();
    mapped.put(PropertyCodec.ID, header.getMessageId());
    put(mapped, BORN_TIMESTAMP, header.getBornTimestamp());
    mapped.put(BORN_HOST, header.getBornHost());
    put(mapped, DURABILITY, header.getDurability());
    put(mapped, COMPRESSION, header.getCompression());
    if (header.getPriority() != EscrowHeader.DEFAULT_PRIORITY) {
      put(mapped, PRIORITY, header.getPriority());
    }
    message.extensionHeader().ifPresent(extension -> extend(mapped, extension));
    return mapped;
  }

  private static void extend(DriverMessageDraft mapped, ExtensionHeader extension) {
    mapped.put(CORRELATION_ID, extension.getCorrelationId());
    mapped.put(TRANSACTION_ID, extension.getTransactionId());
    mapped.put(TRACE_ID, extension.getTraceId());
    put(mapped, DELAY_TIME, extension.getDelayTime());
    put(mapped, EXPIRE_TIME, extension.getExpireTime());
    mapped.put(PropertyCodec.KEYS, extension.getMessageKey());
    mapped.put(PropertyCodec.ORDERING_KEY, extension.getMessageKey());
    if (extension.getDelayTime() > 0) {
      put(mapped, DriverMessageDraft.DELAY, extension.getDelayTime());
    }
  }

  /** Sets the transaction id to the message id, unless a transaction id is already set. */
  static void inTransaction(DriverMessageDraft message) {
    if (message.property(TRANSACTION_ID) == null) {
      message.put(TRANSACTION_ID, message.property(PropertyCodec.ID));
    }
  }

  /** Converts received messages. Expired messages are acknowledged and left out. */
  List<Message> received(List<LeasedDelivery> deliveries) {
    List<Message> messages = new ArrayList<>();
    for (LeasedDelivery delivery : deliveries) {
      if (isExpired(delivery.message())) {
        delivery.acknowledge();
      } else {
        messages.add(received(delivery));
      }
    }
    return messages;
  }

  private EscrowMessage received(LeasedDelivery delivery) {
    FetchedMessage message = delivery.message();
    EscrowMessage mapped = fromServer(message, names, new EscrowMessageReceipt(delivery));
    mapped.extension().setPartition(partition(message)).setOffset(message.stored().offset());
    return mapped;
  }

  /** Converts the message of a check-back. */
  static EscrowMessage forCheckBack(FetchedMessage message, QueueNames names) {
    return fromServer(message, names, EscrowMessageReceipt.NOT_RECEIVED);
  }

  private static boolean isExpired(FetchedMessage message) {
    long ttlMs = number(message, EXPIRE_TIME, 0);
    return ttlMs > 0
        && System.currentTimeMillis() - number(message, BORN_TIMESTAMP, message.stored().bornMs())
            > ttlMs;
  }

  private static EscrowMessage fromServer(
      FetchedMessage message, QueueNames names, EscrowMessageReceipt receipt) {
    EscrowMessage mapped = new EscrowMessage(receipt, message.body());
    UserProperties.of(message).forEach(mapped.properties()::put);
    String bornHost = message.property(BORN_HOST);
    mapped
        .header()
        .setDestination(names.queue(message.topic()))
        .setMessageId(message.id())
        .setBornTimestamp(number(message, BORN_TIMESTAMP, message.stored().bornMs()))
        .setBornHost(bornHost == null ? message.bornHost() : bornHost)
        .setPriority((short) number(message, PRIORITY, EscrowHeader.DEFAULT_PRIORITY))
        .setDurability((short) number(message, DURABILITY, 0))
        .setCompression((short) number(message, COMPRESSION, 0))
        .setDeliveryCount(message.earlierAttempts() + 1);
    mapped
        .extension()
        .setCorrelationId(message.property(CORRELATION_ID))
        .setTransactionId(message.property(TRANSACTION_ID))
        .setTraceId(message.property(TRACE_ID))
        .setDelayTime(number(message, DELAY_TIME, 0))
        .setExpireTime(number(message, EXPIRE_TIME, 0))
        .setMessageKey(message.property(PropertyCodec.KEYS))
        .setStoreTimestamp(message.stored().storeMs())
        .setStoreHost(String.valueOf(message.stored().storeHost()).replaceFirst("^.*/", ""));
    return mapped;
  }

  /**
   * Returns the message's partition number. A queue's partitions are cached, and reloaded when a
   * message comes from an unknown partition.
   */
  private int partition(FetchedMessage message) {
    String topic = message.topic();
    int number =
        partitions.computeIfAbsent(topic, connection::partitions).indexOf(message.partition());
    if (number >= 0) {
      return number;
    }
    List<QueueName> now = connection.partitions(topic);
    partitions.put(topic, now);
    return now.indexOf(message.partition());
  }

  /** Omits the property if the value is 0, which is the default. */
  private static void put(DriverMessageDraft message, String name, long value) {
    if (value != 0) {
      message.put(name, Long.toString(value));
    }
  }

  private static long number(FetchedMessage message, String name, long defaultValue) {
    String value = message.property(name);
    return value == null ? defaultValue : Long.parseLong(value);
  }
}
