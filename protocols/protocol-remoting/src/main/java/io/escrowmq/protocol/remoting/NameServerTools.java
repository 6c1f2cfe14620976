package io.escrowmq.protocol.remoting;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.protocol.remoting.request.Fields;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.NamedValues;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Action;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Handles admin requests to the name server: clusters, topic lists and key-value configuration.
 */
final class NameServerTools {

  /**
   * RocketMQ's system topics. They do not exist here, but admin tools skip the topics in this list.
   */
  private static final List<String> RESERVED =
      List.of(
          "TBW102",
          "SELF_TEST_TOPIC",
          "SCHEDULE_TOPIC_XXXX",
          "RMQ_SYS_TRANS_HALF_TOPIC",
          "RMQ_SYS_TRANS_OP_HALF_TOPIC",
          "TRANS_CHECK_MAX_TIME_TOPIC",
          "RMQ_SYS_TRACE_TOPIC",
          "OFFSET_MOVED_EVENT",
          "rmq_sys_wheel_timer");

  private final BrokerServices services;
  private final Routes routes;

  NameServerTools(BrokerServices services, Routes routes) {
    this.services = services;
    this.routes = routes;
  }

  /**
   * Returns the response, or null if this is not a name server request.
   */
  @Nullable Answer answer(Fields ask) {
    return switch (ask.code()) {
      case RequestCodes.GET_BROKER_CLUSTER_INFO -> clusters(ask.wantsQuotedKeys());
      case RequestCodes.GET_ALL_TOPIC_LIST_FROM_NAMESERVER -> names(topics());
      case RequestCodes.GET_TOPICS_BY_CLUSTER -> topicsOf(ask.text("cluster"));
      case RequestCodes.GET_SYSTEM_TOPIC_LIST_FROM_NS,
          RequestCodes.GET_SYSTEM_TOPIC_LIST_FROM_BROKER ->
          names(systemTopics());
      // RocketMQ's "unit" topics, which do not exist here.
      case RequestCodes.GET_UNIT_TOPIC_LIST,
          RequestCodes.GET_HAS_UNIT_SUB_TOPIC_LIST,
          RequestCodes.GET_HAS_UNIT_SUB_UNUNIT_TOPIC_LIST -> {
        Tools.requireCluster(services, Action.LIST, Action.GET);
        yield names(List.of());
      }
      case RequestCodes.GET_BROKER_MEMBER_GROUP -> members(ask.text("brokerName"));
      case RequestCodes.WIPE_WRITE_PERM_OF_BROKER ->
          Answer.success(Map.of("wipeTopicCount", sending(ask, false)));
      case RequestCodes.ADD_WRITE_PERM_OF_BROKER ->
          Answer.success(Map.of("addTopicCount", sending(ask, true)));
      // Admin tools fail on an empty body.
      case RequestCodes.GET_NAMESRV_CONFIG -> {
        Tools.requireCluster(services, Action.GET);
        yield Answer.success(Map.of(), "product=EscrowMQ\n".getBytes(UTF_8));
      }
      default -> value(ask);
    };
  }

  private @Nullable Answer value(Fields ask) {
    return switch (ask.code()) {
      case RequestCodes.PUT_KV_CONFIG -> {
        values().put(ask.text("namespace"), ask.text("key"), ask.text("value"));
        yield Answer.success();
      }
      case RequestCodes.GET_KV_CONFIG -> {
        String namespace = ask.text("namespace");
        String key = ask.text("key");
        yield values()
            .find(namespace, key)
            .map(value -> Answer.success(Map.of("value", value)))
            .orElseGet(() -> absent("Namespace: " + namespace + " Key: " + key));
      }
      case RequestCodes.DELETE_KV_CONFIG -> {
        values().remove(ask.text("namespace"), ask.text("key"));
        yield Answer.success();
      }
      case RequestCodes.GET_KVLIST_BY_NAMESPACE -> {
        String namespace = ask.text("namespace");
        Map<String, String> all = values().all(namespace);
        yield all.isEmpty() ? absent("Namespace: " + namespace) : Answer.json(object("table", all));
      }
      default -> null;
    };
  }

  private static Answer absent(String what) {
    return Answer.refusal(ResponseCodes.QUERY_NOT_FOUND, "No config item, " + what);
  }

  private String sending(Fields ask, boolean allowed) {
    return Integer.toString(routes.sending(ask.text("brokerName"), allowed));
  }

  private Answer clusters(boolean quotedKeys) {
    Map<String, Object> addresses = new LinkedHashMap<>();
    Map<String, Set<String>> byCluster = new TreeMap<>();
    for (BrokerIdentity broker : routes.brokers()) {
      addresses.put(broker.name(), TopicRequests.json(broker, quotedKeys));
      byCluster.computeIfAbsent(broker.cluster(), _ -> new TreeSet<>()).add(broker.name());
    }
    return Answer.json(object("brokerAddrTable", addresses, "clusterAddrTable", byCluster));
  }

  private Answer members(String name) {
    return routes.brokers().stream()
        .filter(broker -> broker.name().equals(name))
        .findFirst()
        .map(broker -> {
          Object addresses = object("0", TopicRequests.address(broker.address()));
          Object group =
              object("brokerAddrs", addresses, "brokerName", name, "cluster", broker.cluster());
          return Answer.json(object("brokerMemberGroup", group));
        })
        .orElseGet(() -> Answer.json(Map.of()));
  }

  private List<String> topics() {
    return routes.topics().stream().map(TopicConfig::name).toList();
  }

  private Answer topicsOf(String cluster) {
    boolean known = routes.brokers().stream().anyMatch(broker -> broker.cluster().equals(cluster));
    return names(known ? topics() : List.of());
  }

  private Collection<String> systemTopics() {
    TreeSet<String> names = new TreeSet<>(RESERVED);
    for (BrokerIdentity broker : routes.brokers()) {
      names.add(broker.cluster());
      names.add(broker.name());
      names.add(broker.cluster() + "_REPLY_TOPIC");
    }
    return names;
  }

  static Answer names(Collection<String> topics) {
    return Answer.json(object("topicList", topics));
  }

  private NamedValues values() {
    return services.operations().values();
  }
}
