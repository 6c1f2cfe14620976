package io.escrowmq.device.topics.messages;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.HexFormat;
import java.util.List;

/**
 * What a subscriber wants (source: OASIS MQTT 5.0, section 3.8).
 *
 * @param text a filter of paths, see {@link DevicePaths}; or {@code $share/NAME/} and one
 * @param qos the highest with which it gets messages
 * @param noLocal whether it wants none of its own
 * @param retainAsPublished whether messages tell it that they were retained, when they come live
 * @param id by which messages tell that they are for this one; 0 for none
 */
public record Filter(String text, int qos, boolean noLocal, boolean retainAsPublished, int id) {

  private static final String SHARE = "$share/";
  private static final int HASH_BYTES = 6;

  /** Whether each message goes to one of the subscribers that have it. */
  public boolean isShared() {
    return text.startsWith(SHARE);
  }

  /** The filter of paths in it. */
  public String paths() {
    int end = isShared() ? text.indexOf('/', SHARE.length()) : -1;
    return text.substring(end + 1);
  }

  /** Whether it wants every message of its topic. */
  public boolean isWholeTopic() {
    List<String> levels = DevicePaths.levels(paths());
    return levels.size() == 2 && levels.getLast().equals(DevicePaths.ALL);
  }

  /**
   * The consumer group of a shared one. A group has one place in each queue, so each narrower
   * filter is a group of its own.
   */
  public String group() {
    String name = DevicePaths.name(shareName());
    return isWholeTopic()
        ? name
        : name + "-" + HexFormat.of().formatHex(Digests.of(paths()), 0, HASH_BYTES);
  }

  private String shareName() {
    return text.substring(
        SHARE.length(), Math.max(SHARE.length(), text.indexOf('/', SHARE.length())));
  }

  /** The same with a QoS that is at most this. */
  public Filter atMost(int most) {
    return new Filter(text, Math.min(qos, most), noLocal, retainAsPublished, id);
  }

  /**
   * Refuses what nobody can subscribe to.
   *
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER}
   */
  public void check() {
    DevicePaths.checkFilter(text);
    if (!isShared()) {
      return;
    }
    String name = shareName();
    if (name.isEmpty() || name.equals(DevicePaths.ONE) || paths().isEmpty()) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the shared subscription '" + text + "' lacks its name or its filter",
          "Write $share/NAME/FILTER.");
    }
    DevicePaths.checkFilter(paths());
    if (DevicePaths.isAboutAllTopics(paths())) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the shared subscription '" + text + "' is about all topics",
          "Name the first level, with one subscription for each.");
    }
  }
}
