package io.escrowmq.protocol.remoting;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.request.Fields;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles admin requests about groups and their members.
 */
final class GroupTools {
  private static final long FORBIDDEN_TO_READ = 4;

  private final BrokerServices services;
  private final ProgressBodies progress;

  GroupTools(BrokerServices services) {
    this.services = services;
    this.progress = new ProgressBodies(services);
  }

  /**
   * Returns the response, or null if this is not a group request.
   */
  @Nullable Answer answer(Fields ask) {
    return switch (ask.code()) {
      case RequestCodes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP -> put(List.of(ask.body()));
      case RequestCodes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST ->
          put(ask.body().objects("groupConfigList"));
      case RequestCodes.DELETE_SUBSCRIPTIONGROUP -> {
        groups().delete(ask.text("groupName"), ask.flag("cleanOffset", false));
        yield Answer.success();
      }
      case RequestCodes.GET_SUBSCRIPTIONGROUP_CONFIG -> one(ask.text("group"));
      case RequestCodes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG ->
          all(ask.numberOr("groupSeq", 0), ask.numberOr("maxGroupNum", Integer.MAX_VALUE));
      case RequestCodes.GET_CONSUMER_CONNECTION_LIST -> consumers(ask.text("consumerGroup"));
      case RequestCodes.GET_PRODUCER_CONNECTION_LIST -> producers(ask.text("producerGroup"));
      case RequestCodes.GET_ALL_PRODUCER_INFO -> allProducers();
      case RequestCodes.GET_CONSUME_STATS ->
          consumeStats(ask.text("consumerGroup"), ask.textOrNull("topic"));
      case RequestCodes.QUERY_TOPICS_BY_CONSUMER -> topics(ask.text("group"));
      case RequestCodes.QUERY_SUBSCRIPTION_BY_CONSUMER ->
          subscription(ask.text("group"), ask.text("topic"));
      case RequestCodes.GET_ALL_CONSUMER_OFFSET -> Answer.json(progress.allOffsets(groups()));
      case RequestCodes.GET_BROKER_CONSUME_STATS ->
          Answer.json(progress.all(groups(), ask.flag("isOrder", false)));
      case RequestCodes.UPDATE_AND_GET_GROUP_FORBIDDEN -> readPermission(ask);
      default -> null;
    };
  }

  private Answer put(List<JsonObject> configs) {
    List<GroupConfig> wanted = configs.stream().map(GroupBodies::config).toList();
    wanted.forEach(groups()::createOrUpdate);
    return Answer.success();
  }

  private Answer one(String name) {
    return groups()
        .find(name)
        .map(group -> Answer.json(GroupBodies.json(group)))
        .orElseGet(() ->
            Answer.refusal(
                ResponseCodes.SUBSCRIPTION_GROUP_NOT_EXIST,
                "No group in this broker. group: " + name + ". Create it, or check its name"));
  }

  private Answer all(int from, int limit) {
    List<GroupConfig> groups = groups().list();
    Map<String, Object> forbidden = new LinkedHashMap<>();
    for (GroupConfig group : groups) {
      Set<String> topics = groups().readRules().forbidden(group.name());
      if (!topics.isEmpty()) {
        forbidden.put(
            group.name(), object(topics.stream(), topic -> topic, _ -> FORBIDDEN_TO_READ));
      }
    }
    Object table =
        object(
            groups.stream().skip(Math.max(0, from)).limit(Math.max(0, limit)),
            GroupConfig::name,
            GroupBodies::json);
    return Answer.json(
        Map.of("totalGroupNum", Integer.toString(groups.size())),
        object(
            "dataVersion", TopicTools.dataVersion(groups.hashCode()),
            "forbiddenTable", forbidden,
            "subscriptionGroupTable", table));
  }

  /**
   * Returns whether a group may read a topic, after first updating that permission if the request includes a value.
   */
  private Answer readPermission(Fields ask) {
    String group = ask.text("group");
    String topic = ask.text("topic");
    if (ask.textOrNull("readable") != null) {
      groups().readRules().forbid(group, topic, !ask.flag("readable", true));
    }
    boolean readable = !groups().readRules().forbidden(group).contains(topic);
    return Answer.json(object("group", group, "readable", readable, "topic", topic));
  }

  /**
   * Returns the newest subscription to a topic among the members of a group, or null if there is none.
   */
  static @Nullable Subscription wanted(BrokerServices services, String group, String topic) {
    return newest(services.operations().groups().consumers(group)).get(topic);
  }

  private Answer consumers(String group) {
    List<GroupDirectory.Consumer> members = groups().consumers(group);
    if (members.isEmpty()) {
      return offline(group);
    }
    Heartbeat.Consumer any = members.getFirst().membership();
    Stream<Subscription> wanted = newest(members).values().stream();
    return Answer.json(
        object(
            "connectionSet", members.stream().map(Connections::member).toList(),
            "consumeFromWhere", "CONSUME_FROM_" + any.from().name(),
            "consumeType", "CONSUME_" + any.type().name(),
            "messageModel", any.model().name(),
            "subscriptionTable", object(wanted, Subscription::topic, GroupTools::json)));
  }

  /**
   * Returns the group's subscriptions, sorted by topic. Where members differ, the highest subscription version wins.
   */
  private static Map<String, Subscription> newest(List<GroupDirectory.Consumer> members) {
    Map<String, Subscription> newest = new TreeMap<>();
    for (GroupDirectory.Consumer member : members) {
      for (Subscription subscription : member.membership().subscriptions()) {
        newest.merge(
            subscription.topic(), subscription, (a, b) -> a.version() >= b.version() ? a : b);
      }
    }
    return newest;
  }

  static Object json(Subscription subscription) {
    boolean tagged = subscription.expressionType().equals("TAG");
    List<String> tags = tagged ? tagsOf(subscription.expression()) : List.of();
    return object(
        "classFilterMode", false,
        "codeSet", tags.stream().map(String::hashCode).toList(),
        "expressionType", subscription.expressionType(),
        "subString", subscription.expression(),
        "subVersion", subscription.version(),
        "tagsSet", tags,
        "topic", subscription.topic());
  }

  private static List<String> tagsOf(String expression) {
    return expression.strip().equals("*")
        ? List.of()
        : Arrays.stream(expression.split("\\|\\|"))
            .map(String::strip)
            .filter(tag -> !tag.isEmpty())
            .toList();
  }

  private Answer producers(String group) {
    List<GroupDirectory.Producer> members = groups().producers().getOrDefault(group, List.of());
    return members.isEmpty()
        ? Answer.refusal(ResponseCodes.SYSTEM_ERROR, "the producer group[" + group + "] not exist")
        : Answer.json(object("connectionSet", members.stream().map(Connections::member).toList()));
  }

  private Answer allProducers() {
    Map<String, Object> all = new LinkedHashMap<>();
    groups()
        .producers()
        .forEach((group, members) ->
            all.put(group, members.stream().map(Connections::producer).toList()));
    return Answer.json(object("data", all));
  }

  private Answer consumeStats(String group, @Nullable String topic) {
    Set<String> topics =
        topic == null
            ? ProgressBodies.topics(groups().progress().of(group))
            : ifWanted(group, topic);
    return Answer.json(progress.of(group, topics));
  }

  /**
   * Returns the topic, or nothing if the group has members and none of them subscribes to the topic.
   */
  private Set<String> ifWanted(String group, String topic) {
    List<GroupDirectory.Consumer> members = groups().consumers(group);
    return members.isEmpty() || newest(members).containsKey(topic) ? Set.of(topic) : Set.of();
  }

  private Answer topics(String group) {
    Set<String> topics = new TreeSet<>(newest(groups().consumers(group)).keySet());
    topics.addAll(ProgressBodies.topics(groups().progress().of(group)));
    return topics.isEmpty() && groups().find(group).isEmpty()
        ? offline(group)
        : NameServerTools.names(topics);
  }

  private Answer subscription(String group, String topic) {
    Subscription found = wanted(services, group, topic);
    Object wanted = found == null ? null : json(found);
    return Answer.json(object("group", group, "subscriptionData", wanted, "topic", topic));
  }

  private static Answer offline(String group) {
    return Answer.refusal(
        ResponseCodes.CONSUMER_NOT_ONLINE,
        "the consumer group[" + group + "] not online: none of its consumers is connected");
  }

  private GroupDirectory groups() {
    return services.operations().groups();
  }
}
