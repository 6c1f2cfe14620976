package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.Problem;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Queues are topics of the server; those in a namespace begin with its name. An application writes
 * {@code orders} for a queue of the current namespace, or {@code shop://orders}.
 *
 * @param namespace the current one
 */
record QueueNames(String namespace) {

  /** Of topics that are in no other one. */
  static final String DEFAULT = "default";

  private static final String SCHEME = "://";
  private static final char SEPARATOR = '%';
  private static final Pattern TOPIC = Pattern.compile("[a-zA-Z0-9%|_-]{1,127}");
  private static final Pattern NAMESPACE = Pattern.compile("[a-zA-Z0-9_-]{1,60}");

  QueueNames {
    namespace = namespace.isEmpty() ? DEFAULT : valid(namespace);
  }

  /** A namespace's name, if it can be one. */
  static String valid(@Nullable String namespace) {
    if (namespace == null || !NAMESPACE.matcher(namespace).matches()) {
      throw new DriverException(
          Problem.BAD_REQUEST,
          "\"" + namespace + "\" cannot be a namespace: it takes 1 to 60 letters, digits, - and _");
    }
    return namespace;
  }

  /** The server's name of a queue. */
  String topic(@Nullable String queue) {
    String name = queue == null ? "" : queue;
    int end = name.indexOf(SCHEME);
    String space = end < 0 ? namespace : valid(name.substring(0, end));
    String plain = end < 0 ? name : name.substring(end + SCHEME.length());
    String topic = space.equals(DEFAULT) || plain.isEmpty() ? plain : space + SEPARATOR + plain;
    if (!TOPIC.matcher(topic).matches()) {
      throw new DriverException(
          Problem.BAD_REQUEST,
          "\"%s\" cannot be a queue: it takes letters, digits, - and _, with its".formatted(name)
              + " namespace at most 127");
    }
    return topic;
  }

  /** How an application writes the queue of a topic. */
  String queue(String topic) {
    String space = namespaceOf(topic);
    String plain = plain(topic);
    return space.equals(namespace) ? plain : space + SCHEME + plain;
  }

  /**
   * The namespace of a topic. Retry and dead-letter topics, {@code %DLQ%...}, are in the default.
   */
  static String namespaceOf(String topic) {
    int end = topic.indexOf(SEPARATOR);
    return end <= 0 ? DEFAULT : topic.substring(0, end);
  }

  /** A topic's name without its namespace. */
  static String plain(String topic) {
    return topic.substring(namespaceOf(topic).equals(DEFAULT) ? 0 : topic.indexOf(SEPARATOR) + 1);
  }
}
