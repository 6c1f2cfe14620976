package io.escrowmq.spi.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.ResourceType;
import io.escrowmq.spi.storage.Message;
import java.net.URLDecoder;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Devices name messages by paths. The first level of {@code plant/7/temp} is the topic, and the
 * rest is the tag. Filters have {@code +} for one level and {@code #} for all that follow (source:
 * OASIS MQTT 5.0, section 4.7). Stateless.
 */
public final class DevicePaths {

  /** Longest path or filter, as UTF-8. */
  public static final int MOST_BYTES = 1_000;

  /** Most levels of a path or filter. */
  public static final int MOST_LEVELS = 16;

  /** The {@link Subscription#expressionType} whose expression is a filter of paths. */
  public static final String FILTER_TYPE = "MQTT";

  /** In a filter: one level. */
  public static final String ONE = "+";

  /** At the end of a filter: any number of levels, also none. */
  public static final String ALL = "#";

  /** Neither topics nor tags can be empty. No path has these, so they can stand for that. */
  private static final String EMPTY_TOPIC = "%00";

  private static final String EMPTY_TAG = "+";
  private static final int LONGEST_TOPIC = 127;
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private DevicePaths() {}

  /**
   * Refuses what no message can be called.
   *
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER}
   */
  public static void checkPath(String path) {
    check("path", path);
    if (path.contains(ONE) || path.contains(ALL)) {
      throw invalid("the path '" + path + "' has a wildcard", "Use + and # in filters only.");
    }
  }

  /**
   * Refuses what is no filter.
   *
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER}
   */
  public static void checkFilter(String filter) {
    check("filter", filter);
    List<String> levels = levels(filter);
    for (int i = 0; i < levels.size(); i++) {
      String level = levels.get(i);
      boolean wildcard = level.equals(ONE) || (level.equals(ALL) && i == levels.size() - 1);
      if (!wildcard && (level.contains(ONE) || level.contains(ALL))) {
        throw invalid(
            "the filter '" + filter + "' has a wildcard in the wrong place",
            "Write + as a level of its own, and # as the last level.");
      }
    }
  }

  private static void check(String what, String text) {
    int bytes = text.getBytes(UTF_8).length;
    if (bytes == 0 || bytes > MOST_BYTES) {
      throw invalid(
          "the " + what + " has " + bytes + " bytes", "Use 1 to " + MOST_BYTES + " bytes.");
    }
    if (!text.codePoints().allMatch(DevicePaths::isPrintable)) {
      throw invalid("the " + what + " has a control character", "Use printable characters.");
    }
    List<String> levels = levels(text);
    if (levels.size() > MOST_LEVELS) {
      throw invalid(
          "the " + what + " '" + text + "' has " + levels.size() + " levels",
          "Use at most " + MOST_LEVELS + ".");
    }
    if (topicOf(text).length() > LONGEST_TOPIC) {
      throw invalid(
          "the first level of the " + what + " '" + text + "' is too long for a topic",
          "Use at most " + LONGEST_TOPIC + " letters and digits; other bytes count threefold.");
    }
  }

  /** False for characters for which clients may close their connection (MQTT 5.0, 1.5.4). */
  public static boolean isPrintable(int codePoint) {
    boolean noCharacter =
        (codePoint & 0xFFFE) == 0xFFFE || (codePoint >= 0xFDD0 && codePoint <= 0xFDEF);
    return !Character.isISOControl(codePoint) && !noCharacter;
  }

  /** The levels of a path or filter; at least one, and each may be empty. */
  public static List<String> levels(String path) {
    return Arrays.asList(path.split("/", -1));
  }

  /** The topic of a path, or of a filter whose first level is no wildcard. */
  public static String topicOf(String path) {
    int slash = path.indexOf('/');
    return name(slash < 0 ? path : path.substring(0, slash));
  }

  /** A level as the name of a topic or group: what names lack becomes {@code %2E} and the like. */
  public static String name(String level) {
    if (level.isEmpty()) {
      return EMPTY_TOPIC;
    }
    StringBuilder name = new StringBuilder(level.length());
    for (byte next : level.getBytes(UTF_8)) {
      if (next > 0 && (Character.isLetterOrDigit(next) || "_-|".indexOf(next) >= 0)) {
        name.append((char) next);
      } else {
        name.append('%').append(HEX.toHexDigits(next));
      }
    }
    return name.toString();
  }

  /** The tag of a path; empty if it has one level. */
  public static String tagOf(String path) {
    int slash = path.indexOf('/');
    if (slash < 0) {
      return "";
    }
    return slash == path.length() - 1 ? EMPTY_TAG : path.substring(slash + 1);
  }

  /** The first level that stands for a topic; empty if there is none, as for retry topics. */
  public static Optional<String> levelOf(String topic) {
    if (topic.equals(EMPTY_TOPIC)) {
      return Optional.of("");
    }
    try {
      String level = URLDecoder.decode(topic, UTF_8);
      boolean plain = level.codePoints().allMatch(it -> it != '/' && isPlain(it));
      return plain && name(level).equals(topic) ? Optional.of(level) : Optional.empty();
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /**
   * The path of a message. What other protocols allow in a tag and paths do not becomes {@code %2B}
   * and the like.
   *
   * @param level as {@link #levelOf} gives it
   * @param tag empty for none
   */
  public static String pathOf(String level, String tag) {
    if (tag.isEmpty()) {
      return level.isEmpty() ? EMPTY_TOPIC : level;
    }
    StringBuilder path = new StringBuilder(level).append('/');
    for (int at = 0; at < tag.length() && !tag.equals(EMPTY_TAG); ) {
      int next = tag.codePointAt(at);
      if (isPlain(next)) {
        path.appendCodePoint(next);
      } else {
        path.append(name(Character.toString(next)));
      }
      at += Character.charCount(next);
    }
    return path.toString();
  }

  /** The path of a stored message; empty if devices have no name for its topic. */
  public static Optional<String> pathOf(Message message) {
    return levelOf(message.topic()).map(level -> pathOf(level, message.tags().orElse("")));
  }

  private static boolean isPlain(int codePoint) {
    return codePoint != '+' && codePoint != '#' && isPrintable(codePoint);
  }

  /** Whether a filter wants a path. A wildcard at the beginning wants none that begins with $. */
  public static boolean matches(String filter, String path) {
    if (path.startsWith("$") && isAboutAllTopics(filter)) {
      return false;
    }
    List<String> wanted = levels(filter);
    List<String> levels = levels(path);
    for (int i = 0; i < wanted.size(); i++) {
      String level = wanted.get(i);
      if (level.equals(ALL)) {
        return true;
      }
      if (i == levels.size() || !(level.equals(ONE) || level.equals(levels.get(i)))) {
        return false;
      }
    }
    return wanted.size() == levels.size();
  }

  /** Whether the first level of a filter is a wildcard. */
  public static boolean isAboutAllTopics(String filter) {
    return filter.startsWith(ONE) || filter.startsWith(ALL);
  }

  /** What a filter has before its first wildcard, the slash included. */
  public static String literalOf(String filter) {
    int one = filter.indexOf(ONE);
    int wildcard = one >= 0 ? one : filter.indexOf(ALL);
    return wildcard < 0 ? filter : filter.substring(0, wildcard);
  }

  /** What rights on a path are about: its topic, followed by the other levels. */
  public static Resource resourceOf(String path) {
    int slash = path.indexOf('/');
    return new Resource(
        ResourceType.TOPIC, topicOf(path) + (slash < 0 ? "" : path.substring(slash)));
  }

  private static BrokerException invalid(String what, String remedy) {
    return new BrokerException(ErrorCode.INVALID_PARAMETER, what, remedy);
  }
}
