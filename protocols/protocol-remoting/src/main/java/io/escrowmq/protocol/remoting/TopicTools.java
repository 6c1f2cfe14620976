package io.escrowmq.protocol.remoting;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.request.Fields;
import io.escrowmq.protocol.remoting.request.RemotingRequest.CreateTopic;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Flow.Kind;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Handles admin requests about topics.
 */
final class TopicTools {
  private static final int MOST_LOOKED_AT = 1024;
  private final BrokerServices services;

  TopicTools(BrokerServices services) {
    this.services = services;
  }

  /**
   * Returns the response, or null if this is not a topic request.
   */
  @Nullable Answer answer(Fields ask) {
    return switch (ask.code()) {
      case RequestCodes.UPDATE_AND_CREATE_TOPIC_LIST -> {
        List<CreateTopic> topics =
            ask.body().objects("topicConfigList").stream().map(TopicTools::creation).toList();
        topics.forEach(topic -> TopicRequests.create(services, topic));
        yield Answer.success();
      }
      case RequestCodes.DELETE_TOPIC_IN_BROKER -> {
        services.topics().delete(ask.text("topic"));
        yield Answer.success();
      }
      case RequestCodes.GET_TOPIC_CONFIG -> one(ask.text("topic"));
      case RequestCodes.GET_ALL_TOPIC_CONFIG ->
          all(ask.numberOr("topicSeq", 0), ask.numberOr("maxTopicNum", Integer.MAX_VALUE));
      case RequestCodes.GET_TOPIC_STATS_INFO -> stats(ask.text("topic"));
      case RequestCodes.QUERY_TOPIC_CONSUME_BY_WHO -> consumers(ask.text("topic"));
      case RequestCodes.QUERY_CONSUME_QUEUE ->
          look(
              ask.text("topic"),
              ask.number("queueId"),
              ask.longNumber("index"),
              ask.numberOr("count", 10),
              ask.textOrNull("consumerGroup"));
      default -> null;
    };
  }

  private static CreateTopic creation(JsonObject topic) {
    // In a body, attribute names may lack the + or - prefix that marks a change.
    Map<String, String> changes = new LinkedHashMap<>();
    topic
        .textMap("attributes")
        .forEach((name, value) ->
            changes.put(name.startsWith("+") || name.startsWith("-") ? name : "+" + name, value));
    return new CreateTopic(
        topic.text("topicName"),
        topic.intOr("readQueueNums", 16),
        topic.intOr("writeQueueNums", 16),
        topic.intOr("perm", 6),
        topic.flag("order"),
        changes);
  }

  private Answer one(String name) {
    return services
        .topics()
        .configured(name)
        .or(() -> services.topics().route(name))
        .map(topic -> Answer.json(json(topic)))
        .orElseGet(() -> unknown(name));
  }

  private Answer all(int from, int limit) {
    List<TopicConfig> topics = services.topics().list();
    Object table =
        object(
            topics.stream().skip(Math.max(0, from)).limit(Math.max(0, limit)),
            TopicConfig::name,
            TopicTools::json);
    return Answer.json(
        Map.of("totalTopicNum", Integer.toString(topics.size())),
        object("dataVersion", dataVersion(topics.hashCode()), "topicConfigTable", table));
  }

  /**
   * Returns a data version that is derived from a hash of the contents.
   */
  static Object dataVersion(int contents) {
    return object("counter", Integer.toUnsignedLong(contents), "stateVersion", 0, "timestamp", 0);
  }

  private static Object json(TopicConfig topic) {
    return object(
        "attributes", topic.attributes(),
        "order", topic.ordered(),
        "perm", topic.permission(),
        "readQueueNums", topic.readQueues(),
        "topicFilterType", "SINGLE_TAG",
        "topicName", topic.name(),
        "topicSysFlag", topic.systemFlag(),
        "writeQueueNums", topic.writeQueues());
  }

  private Answer stats(String name) {
    Optional<TopicConfig> topic = services.topics().configured(name);
    if (topic.isEmpty()) {
      return unknown(name);
    }
    Map<Object, Object> table = new LinkedHashMap<>();
    for (int number = 0; number < queues(topic.get()); number++) {
      QueueId queue = new QueueId(name, number);
      QueueBounds bounds = services.offsets().bounds(queue);
      table.put(
          Queues.json(services, queue),
          object(
              "lastUpdateTimestamp", storeTimeMs(services, queue, bounds.max() - 1),
              "maxOffset", bounds.max(),
              "minOffset", bounds.min()));
    }
    double perSecond = FlowTools.perSecond(services, Kind.SENT, name, "");
    return Answer.json(object("offsetTable", table, "topicPutTps", perSecond));
  }

  private Answer look(String name, int number, long index, int count, @Nullable String group) {
    Optional<TopicConfig> topic = services.topics().configured(name);
    if (topic.isEmpty() || number < 0 || number >= queues(topic.get())) {
      return Answer.refusal(
          ResponseCodes.SYSTEM_ERROR,
          number + "@" + name + " is not exist! Ask for the topic's route");
    }
    QueueId queue = new QueueId(name, number);
    QueueBounds bounds = services.offsets().bounds(queue);
    Subscription wanted = group == null ? null : GroupTools.wanted(services, group, name);
    boolean offline = group != null && wanted == null;
    List<Message> found =
        services
            .offsets()
            .look(queue, Math.max(bounds.min(), index), Math.clamp(count, 1, MOST_LOOKED_AT));
    return Answer.json(
        object(
            "filterData", offline ? group + "@" + name + " is not online!" : null,
            "maxQueueIndex", bounds.max(),
            "minQueueIndex", bounds.min(),
            "queueData", found.stream().map(TopicTools::entry).toList(),
            "subscriptionData", wanted == null ? null : GroupTools.json(wanted)));
  }

  private static Object entry(Message message) {
    return object(
        "eval", true,
        "physicOffset", message.position(),
        "physicSize", message.size(),
        "tagsCode", message.tags().map(String::hashCode).orElse(0));
  }

  private static int queues(TopicConfig topic) {
    return Math.max(topic.readQueues(), topic.writeQueues());
  }

  /**
   * Returns the store time of a message, or 0 if the message does not exist.
   */
  static long storeTimeMs(BrokerServices services, QueueId queue, long offset) {
    return storedAtMs(services, queue, offset).orElse(0);
  }

  /**
   * Returns the store time of a message, or empty if the message does not exist.
   */
  static OptionalLong storedAtMs(BrokerServices services, QueueId queue, long offset) {
    return offset < 0
        ? OptionalLong.empty()
        : services.offsets().look(queue, offset, 1).stream()
            .filter(message -> message.queueOffset() == offset)
            .mapToLong(Message::storeTimeMs)
            .findFirst();
  }

  private Answer consumers(String topic) {
    return Answer.json(object("groupList", services.operations().groups().consuming(topic)));
  }

  static Answer unknown(String topic) {
    return Answer.refusal(
        ResponseCodes.TOPIC_NOT_EXIST,
        "No topic in this broker. topic: " + topic + ". Create it, or check its name");
  }
}
