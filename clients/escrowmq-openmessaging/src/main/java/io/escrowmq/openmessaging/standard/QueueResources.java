package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Json;
import io.escrowmq.light.internal.Request;
import io.escrowmq.openmessaging.core.Connection;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.Problem;
import io.escrowmq.openmessaging.core.Selection;
import io.escrowmq.openmessaging.core.Signer;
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
 * Manages namespaces, queues, filters and routes. Opens a connection for each call, because the API has no way to close a resource manager. Thread-safe.
 */
final class QueueResources implements ResourceManager {

  private static final int PARTITIONS = 8;
  private static final int READ_AND_WRITE = 6;
  private static final String OF_THE_SERVER = "EMQ_SYS_";
  private static final String SET = "1";

  private static final int CREATE_TOPIC = 17;
  private static final int PUT_VALUE = 100;
  private static final int DELETE_VALUE = 102;
  private static final int TOPICS = 206;
  private static final int DELETE_TOPIC = 215;
  private static final int SYSTEM_TOPICS = 304;

  private final DriverSettings settings;
  private final EscrowAccessPoint accessPoint;

  QueueResources(DriverSettings settings, EscrowAccessPoint accessPoint) {
    this.settings = settings;
    this.accessPoint = accessPoint;
  }

  @Override
  public void createNamespace(String namespace) {
    run(connection -> {
      if (namespaces(connection).contains(QueueNames.valid(namespace))) {
        throw new DriverException(
            Problem.NAMESPACE_EXISTS, "there is a namespace " + namespace + " already");
      }
      put(connection, QueueRules.NAMESPACES, namespace, SET);
    });
  }

  @Override
  public void deleteNamespace(String namespace) {
    run(connection -> {
      requireNamespace(connection, namespace);
      Set<String> queues = queues(connection, namespace);
      if (!queues.isEmpty() || namespace.equals(QueueNames.DEFAULT)) {
        throw new DriverException(
            Problem.BAD_REQUEST,
            namespace.equals(QueueNames.DEFAULT)
                ? "the default namespace cannot be deleted"
                : "the namespace " + namespace + " has queues, delete them first: " + queues);
      }
      remove(connection, QueueRules.NAMESPACES, Set.of(namespace));
    });
  }

  @Override
  public void switchNamespace(String namespace) {
    run(connection -> {
      requireNamespace(connection, namespace);
      accessPoint.use(namespace);
    });
  }

  @Override
  public Set<String> listNamespaces() {
    return get(QueueResources::namespaces);
  }

  @Override
  public void createQueue(String queue) {
    run(connection -> {
      String topic = accessPoint.names().topic(queue);
      requireNamespace(connection, QueueNames.namespaceOf(topic));
      if (!connection.brokers(topic).isEmpty()) {
        throw new DriverException(Problem.QUEUE_EXISTS, "there is a queue " + queue + " already");
      }
      Request creation =
          new Request(CREATE_TOPIC)
              .with("topic", topic)
              .with("readQueueNums", PARTITIONS)
              .with("writeQueueNums", PARTITIONS)
              .with("perm", READ_AND_WRITE);
      for (String broker : connection.brokers(Codes.TRANSACTION_TOPIC)) {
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
            new Request(DELETE_TOPIC).with("topic", topic));
      }
      remove(connection, QueueRules.FILTERS, Set.of(topic));
      remove(
          connection,
          QueueRules.ROUTES,
          QueueRules.values(connection, QueueRules.ROUTES).keySet().stream()
              .filter(route -> QueueRules.touches(route, topic))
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
        remove(connection, QueueRules.FILTERS, Set.of(topic));
        return;
      }
      Group any = new Group(DriverSettings.COMMON_ID, Group.Manner.POP, List.of());
      Request check = any.check(Selection.sql(condition).of(topic), DriverSettings.COMMON_ID);
      connection.brokers(topic).stream()
          .limit(1)
          .forEach(
              broker -> connection.call("the filter of " + queue + " was not set", broker, check));
      put(connection, QueueRules.FILTERS, topic, condition);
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
            Problem.BAD_REQUEST, "the queue " + sourceQueue + " cannot be routed to itself");
      }
      put(connection, QueueRules.ROUTES, QueueRules.route(source, target), SET);
    });
  }

  private static Set<String> namespaces(Connection connection) {
    Set<String> all = new TreeSet<>(QueueRules.values(connection, QueueRules.NAMESPACES).keySet());
    all.add(QueueNames.DEFAULT);
    return all;
  }

  private static void requireNamespace(Connection connection, String namespace) {
    if (!QueueNames.valid(namespace).equals(QueueNames.DEFAULT)
        && !namespaces(connection).contains(namespace)) {
      throw new DriverException(
          Problem.NO_NAMESPACE,
          "there is no namespace " + namespace + ": create it with createNamespace");
    }
  }

  private static Set<String> queues(Connection connection, String namespace) {
    Set<String> topics = topics(connection, TOPICS);
    topics.removeAll(topics(connection, SYSTEM_TOPICS));
    return topics.stream()
        .filter(topic -> !topic.startsWith("%") && !topic.startsWith(OF_THE_SERVER))
        .filter(topic -> QueueNames.namespaceOf(topic).equals(namespace))
        .map(QueueNames::plain)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Set<String> topics(Connection connection, int code) {
    return connection
        .callNameServer("the queues could not be listed", new Request(code))
        .json()
        .get("topicList")
        .items()
        .stream()
        .map(Json::text)
        .collect(Collectors.toCollection(HashSet::new));
  }

  private static void put(Connection connection, String kind, String key, String value) {
    connection.callNameServer(
        "the server did not store " + key,
        new Request(PUT_VALUE).with("namespace", kind).with("key", key).with("value", value));
  }

  private static void remove(Connection connection, String kind, Set<String> keys) {
    for (String key : keys) {
      connection.callNameServer(
          "the server did not delete " + key,
          new Request(DELETE_VALUE).with("namespace", kind).with("key", key));
    }
  }

  private void run(Consumer<Connection> action) {
    Errors.run(() -> {
      try (Connection connection = Connection.open(settings, new Signer(settings))) {
        action.accept(connection);
      }
    });
  }

  private <T> T get(Function<Connection, T> question) {
    return Errors.translated(() -> {
      try (Connection connection = Connection.open(settings, new Signer(settings))) {
        return question.apply(connection);
      }
    });
  }
}
