package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.openmessaging.core.ConsumerFilter;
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
    run(driverConnection -> {
      if (namespaces(driverConnection).contains(QueueNames.valid(namespace))) {
        throw new DriverException(
            DriverErrorCode.NAMESPACE_EXISTS, "the namespace " + namespace + " already exists");
      }
      put(driverConnection, QueueRulesCache.NAMESPACES, namespace, SET);
    });
  }

  @Override
  public void deleteNamespace(String namespace) {
    run(driverConnection -> {
      requireNamespace(driverConnection, namespace);
      Set<String> queues = queues(driverConnection, namespace);
      if (!queues.isEmpty() || namespace.equals(QueueNames.DEFAULT)) {
        throw new DriverException(
            DriverErrorCode.BAD_REQUEST,
            namespace.equals(QueueNames.DEFAULT)
                ? "the default namespace cannot be deleted"
                : "the namespace " + namespace + " still has queues; delete them first: " + queues);
      }
      remove(driverConnection, QueueRulesCache.NAMESPACES, Set.of(namespace));
    });
  }

  @Override
  public void switchNamespace(String namespace) {
    run(driverConnection -> {
      requireNamespace(driverConnection, namespace);
      accessPoint.switchNamespace(namespace);
    });
  }

  @Override
  public Set<String> listNamespaces() {
    return get(EscrowResourceManager::namespaces);
  }

  @Override
  public void createQueue(String queue) {
    run(driverConnection -> {
      String topic = accessPoint.names().topic(queue);
      requireNamespace(driverConnection, QueueNames.namespaceOf(topic));
      if (!driverConnection.brokers(topic).isEmpty()) {
        throw new DriverException(
            DriverErrorCode.QUEUE_EXISTS, "the queue " + queue + " already exists");
      }
      OutboundRequest creation =
          new OutboundRequest(CREATE_TOPIC)
              .with("topic", topic)
              .with("readQueueNums", PARTITIONS)
              .with("writeQueueNums", PARTITIONS)
              .with("perm", READ_AND_WRITE);
      for (String broker : driverConnection.brokers(ProtocolCodes.TRANSACTION_TOPIC)) {
        driverConnection.call("the queue " + queue + " was not created", broker, creation);
      }
    });
  }

  @Override
  public void deleteQueue(String queue) {
    run(driverConnection -> {
      String topic = accessPoint.names().topic(queue);
      driverConnection.partitions(topic);
      for (String broker : driverConnection.brokers(topic)) {
        driverConnection.call(
            "the queue " + queue + " was not deleted",
            broker,
            new OutboundRequest(DELETE_TOPIC).with("topic", topic));
      }
      remove(driverConnection, QueueRulesCache.FILTERS, Set.of(topic));
      remove(
          driverConnection,
          QueueRulesCache.ROUTES,
          QueueRulesCache.values(driverConnection, QueueRulesCache.ROUTES).keySet().stream()
              .filter(route -> QueueRulesCache.touches(route, topic))
              .collect(Collectors.toSet()));
    });
  }

  @Override
  public Set<String> listQueues(String namespace) {
    return get(driverConnection -> {
      requireNamespace(driverConnection, namespace);
      return queues(driverConnection, namespace);
    });
  }

  @Override
  public void filter(String queue, @Nullable String condition) {
    run(driverConnection -> {
      String topic = accessPoint.names().topic(queue);
      driverConnection.partitions(topic);
      if (condition == null || condition.isBlank()) {
        remove(driverConnection, QueueRulesCache.FILTERS, Set.of(topic));
        return;
      }
      ConsumerGroupSpec any =
          new ConsumerGroupSpec(
              DriverSettings.COMMON_ID, ConsumerGroupSpec.ConsumeMode.POP, List.of());
      OutboundRequest check =
          any.check(ConsumerFilter.sql(condition).of(topic), DriverSettings.COMMON_ID);
      driverConnection.brokers(topic).stream()
          .limit(1)
          .forEach(broker ->
              driverConnection.call("the filter of " + queue + " was not set", broker, check));
      put(driverConnection, QueueRulesCache.FILTERS, topic, condition);
    });
  }

  @Override
  public void routing(String sourceQueue, String targetQueue) {
    run(driverConnection -> {
      String source = accessPoint.names().topic(sourceQueue);
      String target = accessPoint.names().topic(targetQueue);
      driverConnection.partitions(source);
      driverConnection.partitions(target);
      if (source.equals(target)) {
        throw new DriverException(
            DriverErrorCode.BAD_REQUEST,
            "the queue " + sourceQueue + " cannot be routed to itself");
      }
      put(driverConnection, QueueRulesCache.ROUTES, QueueRulesCache.route(source, target), SET);
    });
  }

  private static Set<String> namespaces(DriverConnection driverConnection) {
    Set<String> all =
        new TreeSet<>(
            QueueRulesCache.values(driverConnection, QueueRulesCache.NAMESPACES).keySet());
    all.add(QueueNames.DEFAULT);
    return all;
  }

  private static void requireNamespace(DriverConnection driverConnection, String namespace) {
    if (!QueueNames.valid(namespace).equals(QueueNames.DEFAULT)
        && !namespaces(driverConnection).contains(namespace)) {
      throw new DriverException(
          DriverErrorCode.NO_NAMESPACE,
          "there is no namespace " + namespace + ": create it with createNamespace");
    }
  }

  private static Set<String> queues(DriverConnection driverConnection, String namespace) {
    Set<String> topics = topics(driverConnection, TOPICS);
    topics.removeAll(topics(driverConnection, SYSTEM_TOPICS));
    return topics.stream()
        .filter(topic -> !topic.startsWith("%") && !topic.startsWith(SYSTEM_TOPIC_PREFIX))
        .filter(topic -> QueueNames.namespaceOf(topic).equals(namespace))
        .map(QueueNames::localName)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Set<String> topics(DriverConnection driverConnection, int code) {
    return driverConnection
        .callNameServer("the queues could not be listed", new OutboundRequest(code))
        .jsonElement()
        .get("topicList")
        .items()
        .stream()
        .map(JsonElement::text)
        .collect(Collectors.toCollection(HashSet::new));
  }

  private static void put(
      DriverConnection driverConnection, String kind, String key, String value) {
    driverConnection.callNameServer(
        "the server did not store " + key,
        new OutboundRequest(PUT_VALUE)
            .with("namespace", kind)
            .with("key", key)
            .with("value", value));
  }

  private static void remove(DriverConnection driverConnection, String kind, Set<String> keys) {
    for (String key : keys) {
      driverConnection.callNameServer(
          "the server did not delete " + key,
          new OutboundRequest(DELETE_VALUE).with("namespace", kind).with("key", key));
    }
  }

  private void run(Consumer<DriverConnection> action) {
    StandardExceptions.run(() -> {
      try (DriverConnection driverConnection =
          DriverConnection.open(settings, new DriverCredentials(settings))) {
        action.accept(driverConnection);
      }
    });
  }

  private <T> T get(Function<DriverConnection, T> query) {
    return StandardExceptions.translated(() -> {
      try (DriverConnection driverConnection =
          DriverConnection.open(settings, new DriverCredentials(settings))) {
        return query.apply(driverConnection);
      }
    });
  }
}
