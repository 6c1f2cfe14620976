package io.escrowmq.protocol.remoting.admin;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.routes.TopicRouteHandler;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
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

/** Handles admin requests to the name server: clusters, topic lists and key-value configuration. */
final class NameServerAdminHandler {

  /**
   * RocketMQ's system topics. They do not exist on this server, but are reported as system topics
   * so that admin tools skip them.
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

  NameServerAdminHandler(BrokerServices services, Routes routes) {
    this.services = services;
    this.routes = routes;
  }

  /** Returns the response, or null if this is not a name server request. */
  @Nullable RemotingResponse handle(RequestFields request) {
    return switch (request.code()) {
      case RequestCodes.GET_BROKER_CLUSTER_INFO -> clusters(request.wantsQuotedKeys());
      case RequestCodes.GET_ALL_TOPIC_LIST_FROM_NAMESERVER -> topicList(topics());
      case RequestCodes.GET_TOPICS_BY_CLUSTER -> topicsOf(request.text("cluster"));
      case RequestCodes.GET_SYSTEM_TOPIC_LIST_FROM_NS,
          RequestCodes.GET_SYSTEM_TOPIC_LIST_FROM_BROKER ->
          topicList(systemTopics());
      // RocketMQ's "unit" topics, which do not exist here.
      case RequestCodes.GET_UNIT_TOPIC_LIST,
          RequestCodes.GET_HAS_UNIT_SUB_TOPIC_LIST,
          RequestCodes.GET_HAS_UNIT_SUB_UNUNIT_TOPIC_LIST -> {
        AdminRequestDispatcher.requireClusterPermission(services, Action.LIST, Action.GET);
        yield topicList(List.of());
      }
      case RequestCodes.GET_BROKER_MEMBER_GROUP -> members(request.text("brokerName"));
      case RequestCodes.WIPE_WRITE_PERM_OF_BROKER ->
          RemotingResponse.success(Map.of("wipeTopicCount", setWritable(request, false)));
      case RequestCodes.ADD_WRITE_PERM_OF_BROKER ->
          RemotingResponse.success(Map.of("addTopicCount", setWritable(request, true)));
      // Returns one placeholder setting, because admin tools fail on an empty body.
      case RequestCodes.GET_NAMESRV_CONFIG -> {
        AdminRequestDispatcher.requireClusterPermission(services, Action.GET);
        yield RemotingResponse.success(Map.of(), "product=EscrowMQ\n".getBytes(UTF_8));
      }
      default -> handleKvConfig(request);
    };
  }

  private @Nullable RemotingResponse handleKvConfig(RequestFields request) {
    return switch (request.code()) {
      case RequestCodes.PUT_KV_CONFIG -> {
        values().put(request.text("namespace"), request.text("key"), request.text("value"));
        yield RemotingResponse.success();
      }
      case RequestCodes.GET_KV_CONFIG -> {
        String namespace = request.text("namespace");
        String key = request.text("key");
        yield values()
            .find(namespace, key)
            .map(value -> RemotingResponse.success(Map.of("value", value)))
            .orElseGet(() -> configNotFound("Namespace: " + namespace + " Key: " + key));
      }
      case RequestCodes.DELETE_KV_CONFIG -> {
        values().remove(request.text("namespace"), request.text("key"));
        yield RemotingResponse.success();
      }
      case RequestCodes.GET_KVLIST_BY_NAMESPACE -> {
        String namespace = request.text("namespace");
        Map<String, String> all = values().all(namespace);
        yield all.isEmpty()
            ? configNotFound("Namespace: " + namespace)
            : RemotingResponse.json(object("table", all));
      }
      default -> null;
    };
  }

  private static RemotingResponse configNotFound(String what) {
    return RemotingResponse.error(ResponseCodes.QUERY_NOT_FOUND, "No config item, " + what);
  }

  private String setWritable(RequestFields request, boolean allowed) {
    return Integer.toString(routes.sending(request.text("brokerName"), allowed));
  }

  private RemotingResponse clusters(boolean quotedKeys) {
    Map<String, Object> addresses = new LinkedHashMap<>();
    Map<String, Set<String>> byCluster = new TreeMap<>();
    for (BrokerIdentity broker : routes.brokers()) {
      addresses.put(broker.name(), TopicRouteHandler.json(broker, quotedKeys));
      byCluster.computeIfAbsent(broker.cluster(), _ -> new TreeSet<>()).add(broker.name());
    }
    return RemotingResponse.json(
        object("brokerAddrTable", addresses, "clusterAddrTable", byCluster));
  }

  private RemotingResponse members(String name) {
    return routes.brokers().stream()
        .filter(broker -> broker.name().equals(name))
        .findFirst()
        .map(broker -> {
          Object addresses = object("0", TopicRouteHandler.address(broker.address()));
          Object group =
              object("brokerAddrs", addresses, "brokerName", name, "cluster", broker.cluster());
          return RemotingResponse.json(object("brokerMemberGroup", group));
        })
        .orElseGet(() -> RemotingResponse.json(Map.of()));
  }

  private List<String> topics() {
    return routes.topics().stream().map(TopicConfig::name).toList();
  }

  private RemotingResponse topicsOf(String cluster) {
    boolean known = routes.brokers().stream().anyMatch(broker -> broker.cluster().equals(cluster));
    return topicList(known ? topics() : List.of());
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

  static RemotingResponse topicList(Collection<String> topics) {
    return RemotingResponse.json(object("topicList", topics));
  }

  private NamedValues values() {
    return services.operations().values();
  }
}
