package io.escrowmq.protocol.http.alibaba;

import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Converts message properties to and from the text {@code name:value|name:value|} that Alibaba's
 * SDKs use. The SDKs send and receive only user properties and the system properties that this
 * class names. Stateless.
 */
public final class AlibabaPropertyCodec {

  /** The property with the keys by which operators find the message. */
  public static final String KEYS = "KEYS";

  /**
   * The property with the ordering key. Messages with the same ordering key are delivered in order.
   */
  public static final String ORDERING_KEY = "__SHARDINGKEY";

  /** The earliest delivery time, in milliseconds since the epoch. */
  public static final String DELIVER_AT = "__STARTDELIVERTIME";

  /** Marks a half message, and gives the seconds until its first check-back. */
  static final String CHECK_AFTER = "__TransCheckT";

  private static final Pattern SEPARATOR = Pattern.compile("[:|]");

  private AlibabaPropertyCodec() {}

  /** Parses the properties into a new mutable map. */
  static Map<String, String> read(String text) {
    Map<String, String> properties = new TreeMap<>();
    for (String part : text.split("\\|", -1)) {
      int colon = part.indexOf(':');
      if (colon > 0) {
        properties.put(part.substring(0, colon), part.substring(colon + 1));
      } else if (!part.isBlank()) {
        throw FlatXml.refused("A property is not written as name:value: " + part);
      }
    }
    return properties;
  }

  /**
   * Formats the properties. Entries that a reader would misparse are omitted: those with an empty
   * name or value, or with a separator.
   */
  static String write(Map<String, String> properties) {
    return properties.entrySet().stream()
        .filter(it -> fits(it.getKey()) && fits(it.getValue()))
        .map(it -> it.getKey() + ":" + it.getValue())
        .collect(Collectors.joining("|"));
  }

  private static boolean fits(String text) {
    return !text.isEmpty()
        && !SEPARATOR.matcher(text).find()
        && XmlDocumentWriter.canRepresent(text);
  }
}
