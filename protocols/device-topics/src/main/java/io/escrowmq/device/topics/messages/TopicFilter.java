package io.escrowmq.device.topics.messages;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.HexFormat;
import java.util.List;

/**
 * A topic filter with its subscription options (source: OASIS MQTT 5.0, section 3.8).
 *
 * @param text a path filter, see {@link DevicePaths}, optionally preceded by {@code $share/NAME/}
 * @param qos the maximum QoS of deliveries
 * @param noLocal whether the subscriber's own messages are excluded
 * @param retainAsPublished whether live deliveries keep the retain flag
 * @param id the subscription identifier that deliveries carry; 0 for none
 */
public record TopicFilter(
    String text, int qos, boolean noLocal, boolean retainAsPublished, int id) {

  private static final String SHARE = "$share/";
  private static final int HASH_BYTES = 6;

  /**
   * Returns whether this is a shared subscription, in which each message goes to only one
   * subscriber.
   */
  public boolean isShared() {
    return text.startsWith(SHARE);
  }

  /** Returns the path filter without the share prefix. */
  public String paths() {
    int end = isShared() ? text.indexOf('/', SHARE.length()) : -1;
    return text.substring(end + 1);
  }

  /** Returns whether the filter matches every message of its topic. */
  public boolean isWholeTopic() {
    List<String> levels = DevicePaths.levels(paths());
    return levels.size() == 2
        && levels.getLast().equals(DevicePaths.ALL)
        && !DevicePaths.startsWithWildcard(paths());
  }

  /**
   * Returns the consumer group of a shared subscription. A filter that covers only part of a topic
   * gets its own group, named with a hash of the filter, because a group has one offset per queue
   * and so cannot serve different filters.
   */
  public String group() {
    String name = DevicePaths.name(shareName());
    return isWholeTopic()
        ? name
        : name + "-" + HexFormat.of().formatHex(HashFunctions.sha256(paths()), 0, HASH_BYTES);
  }

  private String shareName() {
    return text.substring(
        SHARE.length(), Math.max(SHARE.length(), text.indexOf('/', SHARE.length())));
  }

  /** Returns a copy whose QoS is capped at the given value. */
  public TopicFilter withMaxQos(int maxQos) {
    return new TopicFilter(text, Math.min(qos, maxQos), noLocal, retainAsPublished, id);
  }

  /**
   * Validates the filter.
   *
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER}
   */
  public void check() {
    if (isShared()) {
      String name = shareName();
      if (name.isEmpty()
          || name.contains(DevicePaths.ONE)
          || name.contains(DevicePaths.ALL)
          || isEmpty(text)) {
        throw new BrokerException(
            ErrorCode.INVALID_PARAMETER,
            "the shared subscription '" + text + "' has no valid share name or no filter",
            "Use the form $share/NAME/FILTER.");
      }
      DevicePaths.checkFilter(text);
    }
    DevicePaths.checkFilter(paths());
    SystemPaths.checkFilter(paths());
  }

  /** Returns whether the text has no path filter, with or without a share prefix. */
  public static boolean isEmpty(String text) {
    int end = text.startsWith(SHARE) ? text.indexOf('/', SHARE.length()) : 0;
    return text.isEmpty() || end < 0 || (end > 0 && end == text.length() - 1);
  }
}
