package io.escrowmq.spring;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The declaration of a topic. If a bean declares a topic that does not exist, the application
 * creates the topic on every broker. An existing topic is never changed; a difference is reported.
 * Immutable: each method returns a new instance.
 *
 * @param name 1 to 127 characters of a-z, A-Z, 0-9, -, _, | and %
 * @param queues the number of queues on each broker
 * @param attributes the attributes by name; others keep their defaults, and are not compared
 */
public record EscrowTopic(String name, int queues, Map<String, String> attributes) {
  private static final Pattern NAME = Pattern.compile("(?!%)[\\w|%-]{1,127}");
  private static final Pattern ATTRIBUTE_TEXT = Pattern.compile("[^\\s,=]+");

  /** Throws {@link IllegalArgumentException} for an invalid declaration. */
  public EscrowTopic {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "'"
              + name
              + "' is not a valid topic name: use 1 to 127 characters of a-z, A-Z, 0-9, -, _ and |");
    }
    if (queues < 1) {
      throw new IllegalArgumentException(
          "topic " + name + " needs 1 or more queues, not " + queues);
    }
    attributes = Map.copyOf(attributes);
    for (Map.Entry<String, String> attribute : attributes.entrySet()) {
      if (!Stream.of(attribute.getKey(), attribute.getValue())
          .allMatch(ATTRIBUTE_TEXT.asMatchPredicate())) {
        throw new IllegalArgumentException(
            "topic "
                + name
                + " has the invalid attribute '"
                + attribute
                + "': use a non-empty name and value without spaces, commas and equals signs");
      }
    }
  }

  /** Declares a topic with this many queues on each broker. */
  public static EscrowTopic of(String name, int queues) {
    return new EscrowTopic(name, queues, Map.of());
  }

  /** Sets how long messages are kept: one or more whole hours. */
  public EscrowTopic retention(Duration maxAge) {
    if (maxAge.toHours() < 1 || !maxAge.equals(Duration.ofHours(maxAge.toHours()))) {
      throw new IllegalArgumentException(
          "the retention of topic " + name + " must be one or more whole hours, not " + maxAge);
    }
    return attribute("reserve.time", Long.toString(maxAge.toHours()));
  }

  /** Keeps only the newest message of each key. */
  public EscrowTopic compacted() {
    return attribute("cleanup.policy", "COMPACTION");
  }

  /** Sets an attribute, such as {@code retention.bytes}. The server validates the value. */
  public EscrowTopic attribute(String attribute, String value) {
    Map<String, String> all = new HashMap<>(attributes);
    all.put(attribute, value);
    return new EscrowTopic(name, queues, all);
  }
}
