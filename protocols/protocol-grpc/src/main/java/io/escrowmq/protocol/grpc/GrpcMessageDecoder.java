package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.Message;
import io.escrowmq.protocol.grpc.v2.MessageType;
import io.escrowmq.protocol.grpc.v2.SystemProperties;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.tracing.TraceContext;
import io.escrowmq.spi.storage.MessageProperties;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Converts the messages of gRPC clients to the broker's form. Each message field becomes the
 * property that remoting clients use for the same purpose.
 */
final class GrpcMessageDecoder {

  private static final int MAX_PROPERTIES = 128;
  private static final long MAX_RECOVERY_MS = Duration.ofHours(1).toMillis();
  private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");

  private GrpcMessageDecoder() {}

  /**
   * Builds the send request for a message.
   *
   * @throws CallException if the message is invalid
   */
  static SendRequest of(Message message, String topic, GrpcCaller from, SendBodyDecoder bodies) {
    SystemProperties system = message.getSystemProperties();
    MessageType type = system.getMessageType();
    checkType(system);
    Map<String, String> properties = userProperties(message);
    if (system.getMessageId().isBlank()) {
      throw new CallException(Code.ILLEGAL_MESSAGE_ID, "the message has no id");
    }
    properties.put(MessageProperties.UNIQUE_KEY, system.getMessageId());
    addTagAndKeys(properties, system);
    addOrder(properties, system);
    addPriority(properties, system);
    if (type == MessageType.TRANSACTION) {
      addTransaction(properties, system, topic);
    }
    addTraceContext(properties, system.getTraceContext());
    put(properties, SystemPropertyNames.BORN_HOST, system.getBornHost());
    long bornMs = system.hasBornTimestamp() ? ProtobufTimes.ms(system.getBornTimestamp()) : 0;
    String sender =
        type == MessageType.TRANSACTION ? from.asProducer().senderId() : from.clientId();
    return new SendRequestBuilder(topic)
        .sender(topic, sender, from.address(), bornMs)
        .contents(MessageProperties.format(properties), bodies.decode(message))
        .build();
  }

  /** Returns the client's message id of a request that {@link #of} built. */
  static String id(SendRequest request) {
    return MessageProperties.find(request.propertiesText(), MessageProperties.UNIQUE_KEY)
        .orElse("");
  }

  private static void checkType(SystemProperties system) {
    if (system.getMessageType() == MessageType.LITE || !system.getLiteTopic().isEmpty()) {
      throw CallException.liteTopics(Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE);
    }
    if (system.getMessageType() == MessageType.UNRECOGNIZED) {
      throw new CallException(
          Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
          "this server does not know the message type " + system.getMessageTypeValue());
    }
  }

  private static void addPriority(Map<String, String> properties, SystemProperties system) {
    if (!system.hasPriority()) {
      return;
    }
    if (system.getPriority() < 0 || system.hasMessageGroup()) {
      throw new CallException(
          Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
          "a priority must not be negative, or be combined with a message group");
    }
    properties.put(PropertyNames.PRIORITY, Integer.toString(system.getPriority()));
  }

  private static Map<String, String> userProperties(Message message) {
    if (message.getUserPropertiesCount() > MAX_PROPERTIES) {
      throw new CallException(
          Code.MESSAGE_PROPERTIES_TOO_LARGE,
          "the message has %s properties, but the limit is %s"
              .formatted(message.getUserPropertiesCount(), MAX_PROPERTIES));
    }
    Map<String, String> properties = new LinkedHashMap<>();
    message
        .getUserPropertiesMap()
        .forEach((name, value) -> {
          boolean reserved =
              PropertyNames.isReserved(name) && !name.equals(PropertyNames.IDEMPOTENCY_KEY);
          if (name.isBlank() || reserved || hasControl(name)) {
            throw new CallException(
                Code.ILLEGAL_MESSAGE_PROPERTY_KEY,
                "a property cannot have the name '"
                    + CONTROL.matcher(name).replaceAll("?")
                    + "': it is empty, has a control character, or is reserved by the server");
          }
          put(properties, name, value);
        });
    return properties;
  }

  private static void addTagAndKeys(Map<String, String> properties, SystemProperties system) {
    if (system.hasTag()) {
      String tag = system.getTag();
      if (tag.isBlank() || tag.indexOf('|') >= 0 || hasControl(tag)) {
        throw new CallException(
            Code.ILLEGAL_MESSAGE_TAG,
            "a tag must not be blank or contain '|' or control characters");
      }
      properties.put(MessageProperties.TAGS, tag);
    }
    if (system.getKeysCount() > 0) {
      for (String key : system.getKeysList()) {
        if (key.isBlank() || hasControl(key)) {
          throw new CallException(
              Code.ILLEGAL_MESSAGE_KEY, "a key must not be blank or contain control characters");
        }
      }
      properties.put(MessageProperties.KEYS, String.join(" ", system.getKeysList()));
    }
  }

  /**
   * Stores the field {@code trace_context}, and copies it into the user property {@code
   * traceparent}. The C++ client sets only the field, whereas the clients of other protocols, and
   * OpenTelemetry's agent for the Java client, read only the property.
   */
  private static void addTraceContext(Map<String, String> properties, String field) {
    if (!field.isEmpty()) {
      put(properties, SystemPropertyNames.TRACE_CONTEXT, field);
      TraceContext.of(field, null)
          .ifPresent(context -> properties.putIfAbsent(TraceContext.PARENT, context.parent()));
    }
  }

  private static void addOrder(Map<String, String> properties, SystemProperties system) {
    if (system.hasMessageGroup()) {
      String group = system.getMessageGroup();
      if (group.isBlank() || hasControl(group)) {
        throw new CallException(
            Code.ILLEGAL_MESSAGE_GROUP,
            "a message group must not be blank or contain control characters");
      }
      properties.put(PropertyNames.ORDERING_KEY, group);
    }
    if (system.hasDeliveryTimestamp()) {
      long deliverAtMs = ProtobufTimes.ms(system.getDeliveryTimestamp());
      properties.put(MessageProperties.DELIVER_AT_MS, Long.toString(deliverAtMs));
    }
  }

  /**
   * Adds the properties of a half message. gRPC clients have no producer groups, so the topic
   * serves as the group, and any producer of the topic can receive the check-back.
   */
  private static void addTransaction(
      Map<String, String> properties, SystemProperties system, String topic) {
    properties.put(MessageProperties.TRANSACTION, "true");
    properties.put(MessageProperties.PRODUCER_GROUP, topic);
    if (system.hasOrphanedTransactionRecoveryDuration()) {
      long ms =
          Math.clamp(
              ProtobufTimes.ms(system.getOrphanedTransactionRecoveryDuration()),
              0,
              MAX_RECOVERY_MS);
      if (ms > 0) {
        properties.put(
            MessageProperties.CHECK_IMMUNITY_SECONDS, Long.toString(Math.ceilDiv(ms, 1_000)));
      }
    }
  }

  private static void put(Map<String, String> properties, String name, String value) {
    if (value.indexOf(MessageProperties.NAME_END) >= 0
        || value.indexOf(MessageProperties.VALUE_END) >= 0) {
      throw new CallException(
          Code.ILLEGAL_MESSAGE_PROPERTY_KEY,
          "the property " + name + " contains U+0001 or U+0002, which cannot be stored");
    }
    if (!value.isEmpty()) {
      properties.put(name, value);
    }
  }

  private static boolean hasControl(String text) {
    return CONTROL.matcher(text).find();
  }
}
