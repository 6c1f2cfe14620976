package io.escrowmq.broker.messages;

import static io.escrowmq.spi.storage.MessageFormat.MAX_PROPERTIES_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.OriginalPlace;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.access.ForeignText;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the properties of a retry or dead letter within the size limit. Such a copy has more
 * properties than its original, which may be at the limit already, and rejecting the copy would
 * block the original's queue. Stateless.
 */
public final class PropertyTrimmer {

  /** The property that lists, separated by spaces, the properties that a copy lacks. */
  static final String DROPPED = "EMQ_DROPPED_PROPERTIES";

  /** The property with the failure that made a stream's event a dead letter. */
  public static final String STREAM_CAUSE = "EMQ_STREAM_CAUSE";

  private static final Logger LOG = LoggerFactory.getLogger(PropertyTrimmer.class);
  private static final int MAX_UTF8_BYTES_PER_CHAR = 3;
  private static final int MAX_LIST_CHARS = 128;
  private static final int ID_CHARS = 32;

  /** Leaves room for {@link #DROPPED} with its longest value. */
  private static final int MAX_KEPT_BYTES =
      MAX_PROPERTIES_BYTES - sizeBytes(DROPPED, "...") - MAX_LIST_CHARS * MAX_UTF8_BYTES_PER_CHAR;

  /** A larger system property, such as a long list of keys, is dropped like an application's. */
  private static final int MAX_SYSTEM_PROPERTY_BYTES = MAX_PROPERTIES_BYTES / 4;

  /** The permission to read a copy depends on these properties. */
  private static final Set<String> ORIGINS =
      Set.of(
          MessageProperties.RETRY_TOPIC,
          MessageProperties.DEAD_LETTER_ORIGIN_TOPIC,
          MessageOrigin.MADE_OF);

  /**
   * The properties of brokers and consumers that a copy can do without, in the order in which it
   * omits them. Only RETRY_TOPIC remains of the properties that a copy adds.
   */
  private static final List<String> DISPENSABLE =
      List.of(
          MessageProperties.TRACE_ON,
          MessageProperties.REGION,
          "MIN_OFFSET",
          "MAX_OFFSET",
          "CONSUME_START_TIME",
          "RECONSUME_TIME",
          "MAX_RECONSUME_TIMES",
          MessageProperties.DELAY_LEVEL,
          PropertyNames.DELAYED_MS,
          MessageProperties.DEAD_LETTER_ORIGIN_MESSAGE_ID,
          MessageProperties.ORIGIN_MESSAGE_ID,
          MessageProperties.CLUSTER,
          STREAM_CAUSE,
          MessageProperties.DEAD_LETTER_ORIGIN_TOPIC,
          OriginalReference.NEWEST_BEFORE,
          OriginalPlace.PROPERTY);

  /** The most that the id and RETRY_TOPIC add to a sender's properties. */
  private static final int MAX_ADDED_BYTES = 200;

  /** The kinds of properties, in the order in which they are dropped. */
  private enum Kind {
    APPLICATION,
    SYSTEM,
    ORIGIN
  }

  private record Property(String name, int bytes) {
    Kind kind() {
      if (ORIGINS.contains(name)) {
        return Kind.ORIGIN;
      }
      boolean system = PropertyNames.isSystem(name) || name.startsWith("EMQ_");
      return system && bytes <= MAX_SYSTEM_PROPERTY_BYTES ? Kind.SYSTEM : Kind.APPLICATION;
    }
  }

  private PropertyTrimmer() {}

  /** Returns whether the properties text is within the size limit. */
  public static boolean fits(String text) {
    return text.length() <= MAX_PROPERTIES_BYTES / MAX_UTF8_BYTES_PER_CHAR
        || text.getBytes(UTF_8).length <= MAX_PROPERTIES_BYTES;
  }

  /**
   * Returns the text unchanged if it fits. Otherwise omits dispensable properties. If that is not
   * enough, drops the largest properties instead, lists their names in {@link #DROPPED}, and logs a
   * warning.
   *
   * @param topic the topic of the copy, for the log
   */
  public static String trim(String text, String topic) {
    if (fits(text)) {
      return text;
    }
    String reduced = omitDispensable(text);
    if (fits(reduced)) {
      return reduced;
    }
    Map<String, String> kept = MessageProperties.parse(text);
    String names = abbreviate(dropLargest(kept));
    kept.put(DROPPED, names);
    LOG.warn(
        "The copy of message {} for topic {} lacks the properties [{}], because its properties"
            + " would exceed {} bytes. The original is unchanged. Move large values into the body",
        ForeignText.inOneLine(abbreviate(kept.getOrDefault(MessageProperties.UNIQUE_KEY, "?"))),
        topic,
        ForeignText.inOneLine(names),
        MAX_PROPERTIES_BYTES);
    return MessageProperties.format(kept);
  }

  /**
   * Rejects a new message whose retry or dead letter would lose a property of its sender.
   *
   * @param hasId false if the broker will add the message's id
   */
  public static void requireRoomForCopy(String text, String topic, boolean hasId) {
    if (text.length() <= (MAX_PROPERTIES_BYTES - MAX_ADDED_BYTES) / MAX_UTF8_BYTES_PER_CHAR) {
      return;
    }
    String copy = MessageProperties.set(text, MessageProperties.RETRY_TOPIC, topic);
    if (!hasId) {
      copy = MessageProperties.set(copy, MessageProperties.UNIQUE_KEY, "0".repeat(ID_CHARS));
    }
    if (!fits(omitDispensable(copy))) {
      throw new BrokerException(
          ErrorCode.MESSAGE_ILLEGAL,
          "the properties, with the id and the topic's name that a retry adds, exceed "
              + MAX_PROPERTIES_BYTES
              + " bytes",
          "Move the data into the body.");
    }
  }

  /** Omits dispensable properties until the text fits, or has none. */
  private static String omitDispensable(String text) {
    Map<String, String> kept = MessageProperties.parse(text);
    // Formatting omits overridden values and malformed entries, which no reader sees.
    String reduced = MessageProperties.format(kept);
    for (int i = 0; i < DISPENSABLE.size() && !fits(reduced); i++) {
      String name = DISPENSABLE.get(i);
      if (ORIGINS.contains(name)) {
        kept.remove(name, kept.get(MessageProperties.RETRY_TOPIC)); // only if it repeats the topic
      } else {
        kept.remove(name);
      }
      reduced = MessageProperties.format(kept);
    }
    return reduced;
  }

  /** Removes properties from the map, and returns their names after those dropped earlier. */
  private static String dropLargest(Map<String, String> properties) {
    StringJoiner names = new StringJoiner(" ");
    String earlier = properties.remove(DROPPED);
    if (earlier != null) {
      names.add(earlier);
    }
    List<Property> candidates =
        properties.entrySet().stream()
            .map(it -> new Property(it.getKey(), sizeBytes(it.getKey(), it.getValue())))
            .sorted(Comparator.comparing(Property::kind).thenComparingInt(it -> -it.bytes()))
            .toList();
    int bytes = candidates.stream().mapToInt(Property::bytes).sum();
    for (int i = 0; bytes > MAX_KEPT_BYTES; i++) {
      Property dropped = candidates.get(i);
      properties.remove(dropped.name());
      names.add(dropped.name());
      bytes -= dropped.bytes();
    }
    return names.toString();
  }

  private static int sizeBytes(String name, String value) {
    return MessageProperties.append("", name, value).getBytes(UTF_8).length;
  }

  private static String abbreviate(String text) {
    return text.length() <= MAX_LIST_CHARS ? text : text.substring(0, MAX_LIST_CHARS) + "...";
  }
}
