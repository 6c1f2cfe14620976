package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.openmessaging.core.DriverConnection;
import io.escrowmq.openmessaging.core.DriverCredentials;
import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.openmessaging.manager.ResourceManager;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Manages namespaces, queues, filters and routes. Opens a connection for each call, because the API
 * has no way to close a resource manager. Thread-safe.
 */
final class EscrowResourceManager implements ResourceManager {

  private static final int PARTITIONS = 8;
  private static final int READ_AND_WRITE = 6;
  private static final String SYSTEM_TOPIC_PREFIX = "EMQ_SYS_";
  private static final String SET = "1";

  private static final int CREATE_TOPIC = 17;
  private static final int PUT_VALUE = 100;
  private static final int DELETE_VALUE = 102;
  private static final int TOPICS = 206;
  private static final int DELETE_TOPIC = 215;
  private static final int SYSTEM_TOPICS = 304;

  private final DriverSettings settings;
  private final EscrowAccessPoint accessPoint;

  EscrowResourceManager(DriverSettings settings, EscrowAccessPoint accessPoint) {
    this.settings = settings;
    this.accessPoint = accessPoint;
  }

  @Override
  public void createNamespace(String namespace) {
    run(connection -> {
      if (namespaces(connection).contains(QueueNames.valid(namespace))) {
        throw new DriverException(
            DriverErrorCode.NAMESPACE_EXISTS, "the namespace " + namespace + " already exists");
      }
      put(connection, QueueRulesCache.NAMESPACES, namespace, SET);
    });
  }

  @Override
  public void deleteNamespace(String namespace) {
    run(connection -> {
      requireNamespace(connection, namespace);
      Set<String> queues = queues(connection, namespace);
      if (!queues.isEmpty() || namespace.equals(QueueNames.DEFAULT)) {
        throw new DriverException(
            DriverErrorCode.BAD_REQUEST,
            namespace.equals(QueueNames.DEFAULT)
                ? "the default namespace cannot be deleted"
                : "the namespace " + namespace + " still has queues; delete them first: " + queues);
      }
      remove(connection, QueueRulesCache.NAMESPACES, Set.of(namespace));
    });
  }

  @Override
  public void switchNamespace(String namespace) {
    run(connection -> {
      requireNamespace(connection, namespace);
      accessPoint.switchNamespace(namespace);
    });
  }

  @Override
  public Set<String> listNamespaces() {
    return get(EscrowResourceManager::namespaces);
  }

  @Override
  public void createQueue(String queue) {
    run(connection -> {
      String topic = accessPoint.names().topic(queue);
      requireNamespace(connection, QueueNames.namespaceOf(topic));
      if (!connection.brokers(topic).isEmpty()) {
        throw new DriverException(
            DriverErrorCode.QUEUE_EXISTS, "the queue " + queue + " already exists");
      }
      OutboundRequest creation =
          new OutboundRequest(CREATE_TOPIC)
              .with("topic", topic)
              .with("readQueueNums", PARTITIONS)
              .with("writeQueueNums", PARTITIONS)
              .with("perm", READ_AND_WRITE);
      for (String broker : connection.brokers(ProtocolCodes.TRANSACTION_TOPIC)) {
        connection.call("the queue " + queue + " was not created", broker, creation);
      }
    });
  }

  @Override
  public void deleteQueue(String queue) {
    run(connection -> {
      String topic = accessPoint.names().topic(queue);
      connection.partitions(topic);
      for (String broker : connection.brokers(topic)) {
        connection.call(
            "the queue " + queue + " was not deleted",
            broker,
            new OutboundRequest(DELETE_TOPIC).with("topic", topic));
      }
      remove(connection, QueueRulesCache.FILTERS, Set.of(topic));
      remove(
          connection,
          QueueRulesCache.ROUTES,
          QueueRulesCache.values(connection, QueueRulesCache.ROUTES).keySet().stream()
              .filter(route -> QueueRulesCache.touches(route, topic))
              .collect(Collectors.toSet()));
    });
  }

  @Override
  public Set<String> listQueues(String namespace) {
    return get(connection -> {
      requireNamespace(connection, namespace);
      return queues(connection, namespace);
    });
  }

  @Override
  public void filter(String queue, @Nullable String condition) {
    run(connection -> {
      String topic = accessPoint.names().topic(queue);
      connection.partitions(topic);
      if (condition == null || condition.isBlank()) {
        remove(connection, QueueRulesCache.FILTERS, Set.of(topic));
        return;
      }
      ConsumerGroupSpec any =
          new ConsumerGroupSpec(
              DriverSettings.COMMON_ID, ConsumerGroupSpec.ConsumeMode.POP, List.of());
      OutboundRequest check =
          any.check(SubscriptionFilter.where(topic, condition), DriverSettings.COMMON_ID);
      connection.brokers(topic).stream()
          .limit(1)
          .forEach(
              broker -> connection.call("the filter of " + queue + " was not set", broker, check));
      put(connection, QueueRulesCache.FILTERS, topic, condition);
    });
  }

  @Override
  public void routing(String sourceQueue, String targetQueue) {
    run(connection -> {
      String source = accessPoint.names().topic(sourceQueue);
      String target = accessPoint.names().topic(targetQueue);
      connection.partitions(source);
      connection.partitions(target);
      if (source.equals(target)) {
        throw new DriverException(
            DriverErrorCode.BAD_REQUEST,
            "the queue " + sourceQueue + " cannot be routed to itself");
      }
      put(connection, QueueRulesCache.ROUTES, QueueRulesCache.route(source, target), SET);
    });
  }

  private static Set<String> namespaces(DriverConnection connection) {
    Set<String> all =
        new TreeSet<>(QueueRulesCache.values(connection, QueueRulesCache.NAMESPACES).keySet());
    all.add(QueueNames.DEFAULT);
    return all;
  }

  private static void requireNamespace(DriverConnection connection, String namespace) {
    if (!QueueNames.valid(namespace).equals(QueueNames.DEFAULT)
        && !namespaces(connection).contains(namespace)) {
      throw new DriverException(
          DriverErrorCode.NO_NAMESPACE,
          "there is no namespace " + namespace + ": create it with createNamespace");
    }
  }

  private static Set<String> queues(DriverConnection connection, String namespace) {
    Set<String> topics = topics(connection, TOPICS);
    topics.removeAll(topics(connection, SYSTEM_TOPICS));
    return topics.stream()
        .filter(topic -> !topic.startsWith("%") && !topic.startsWith(SYSTEM_TOPIC_PREFIX))
        .filter(topic -> QueueNames.namespaceOf(topic).equals(namespace))
        .map(QueueNames::localName)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Set<String> topics(DriverConnection connection, int code) {
    return connection
        .callNameServer("the queues could not be listed", new OutboundRequest(code))
        .jsonElement()
        .get("topicList")
        .items()
        .stream()
        .map(JsonElement::text)
        .collect(Collectors.toCollection(HashSet::new));
  }

  private static void put(DriverConnection connection, String kind, String key, String value) {
    connection.callNameServer(
        "the server did not store " + key,
        new OutboundRequest(PUT_VALUE)
            .with("namespace", kind)
            .with("key", key)
            .with("value", value));
  }

  private static void remove(DriverConnection connection, String kind, Set<String> keys) {
    for (String key : keys) {
      connection.callNameServer(
          "the server did not delete " + key,
          new OutboundRequest(DELETE_VALUE).with("namespace", kind).with("key", key));
    }
  }

  private void run(Consumer<DriverConnection> action) {
    get(connection -> {
      action.accept(connection);
      return true;
    });
  }

  private <T> T get(Function<DriverConnection, T> query) {
    return StandardExceptions.translated(() -> {
      try (DriverConnection connection =
          DriverConnection.open(settings, new DriverCredentials(settings))) {
        return query.apply(connection);
      }
    });
  }
}
