package io.escrowmq.spi.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.security.PathLevels;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.Optional;

/**
 * Maps the paths that devices use to topics and tags. The first level of {@code plant/7/temp} is
 * the topic, and the rest is the tag. In filters, {@code +} matches one level and {@code #} matches
 * all remaining levels (source: OASIS MQTT 5.0, section 4.7). Stateless.
 */
public final class DevicePaths {

  /** The maximum length of a path or filter, in UTF-8 bytes. */
  public static final int MAX_BYTES = 1_000;

  /** The maximum number of levels in a path or filter. */
  public static final int MAX_LEVELS = 16;

  /** The {@link Subscription#expressionType} whose expression is a path filter. */
  public static final String FILTER_TYPE = "MQTT";

  /** The wildcard for a single level. */
  public static final String ONE = PathLevels.ONE;

  /** The wildcard for zero or more levels, at the end of a filter. */
  public static final String ALL = PathLevels.ALL;

  /**
   * The tag of a path whose second and last level is empty, such as {@code plant/}. An empty tag
   * would mean that the path has only one level. No other path has this tag, because paths cannot
   * contain wildcards.
   */
  private static final String EMPTY_TAG = ONE;

  private static final int MAX_TOPIC_LENGTH = 127;

  private DevicePaths() {}

  /**
   * Validates a path.
   *
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER} if the path is invalid
   */
  public static void checkPath(String path) {
    check("path", path);
    if (PathLevels.hasWildcard(path)) {
      throw invalid("the path '" + path + "' has a wildcard", "Use + and # in filters only.");
    }
  }

  /**
   * Validates a filter.
   *
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER} if the filter is invalid
   */
  public static void checkFilter(String filter) {
    check("filter", filter);
    List<String> levels = levels(filter);
    for (int i = 0; i < levels.size(); i++) {
      if (PathLevels.hasMisplacedWildcard(levels, i)) {
        throw invalid(
            "the filter '" + filter + "' has a wildcard in the wrong place",
            "Write + as a level of its own, and # as the last level.");
      }
    }
  }

  private static void check(String what, String text) {
    int bytes = text.getBytes(UTF_8).length;
    if (bytes == 0 || bytes > MAX_BYTES) {
      throw invalid(
          "the " + what + " has " + bytes + " bytes", "Use 1 to " + MAX_BYTES + " bytes.");
    }
    if (!isPrintable(text)) {
      throw invalid("the " + what + " has a control character", "Use printable characters.");
    }
    List<String> levels = levels(text);
    if (levels.size() > MAX_LEVELS) {
      throw invalid(
          "the " + what + " '" + text + "' has " + levels.size() + " levels",
          "Use at most " + MAX_LEVELS + ".");
    }
    if (topicOf(text).length() > MAX_TOPIC_LENGTH) {
      throw invalid(
          "the first level of the " + what + " '" + text + "' is too long for a topic",
          "Use at most "
              + MAX_TOPIC_LENGTH
              + " letters and digits; most other bytes are percent-encoded and count as three"
              + " characters.");
    }
  }

  /**
   * Returns false for control characters and Unicode noncharacters. A client that receives one may
   * close its connection (MQTT 5.0, 1.5.4).
   */
  public static boolean isPrintable(int codePoint) {
    boolean noCharacter =
        (codePoint & 0xFFFE) == 0xFFFE || (codePoint >= 0xFDD0 && codePoint <= 0xFDEF);
    return !Character.isISOControl(codePoint) && !noCharacter;
  }

  /** Returns whether all characters of the text are printable. */
  public static boolean isPrintable(String text) {
    for (int at = 0; at < text.length(); ) {
      int next = text.codePointAt(at);
      if (!isPrintable(next)) {
        return false;
      }
      at += Character.charCount(next);
    }
    return true;
  }

  /** Splits a path or filter into levels. There is at least one level, and a level may be empty. */
  public static List<String> levels(String path) {
    return PathLevels.of(path);
  }

  /** Returns the topic of a path, or of a filter whose first level is not a wildcard. */
  public static String topicOf(String path) {
    int slash = path.indexOf('/');
    return name(slash < 0 ? path : path.substring(0, slash));
  }

  /**
   * Converts a level to a topic or group name. Characters that names do not allow are
   * percent-encoded, for example as {@code %2E}.
   */
  public static String name(String level) {
    return PathLevels.toName(level);
  }

  /** Returns the tag of a path, which is empty if the path has only one level. */
  public static String tagOf(String path) {
    int slash = path.indexOf('/');
    if (slash < 0) {
      return "";
    }
    return slash == path.length() - 1 ? EMPTY_TAG : path.substring(slash + 1);
  }

  /**
   * Converts a topic's name back into the first level of a path. Empty if no path maps to the
   * topic, as for retry topics.
   */
  public static Optional<String> levelOf(String topic) {
    return PathLevels.fromName(topic).filter(DevicePaths::isPrintable);
  }

  /**
   * Builds the path of a message. Characters that other protocols allow in a tag but paths do not
   * are percent-encoded, for example as {@code %2B}.
   *
   * @param level the result of {@link #levelOf}
   * @param tag empty for none
   */
  public static String pathOf(String level, String tag) {
    if (tag.isEmpty()) {
      return level.isEmpty() ? PathLevels.EMPTY_NAME : level;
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

  /** Returns the path of a stored message, or empty if no path maps to the message's topic. */
  public static Optional<String> pathOf(Message message) {
    return levelOf(message.topic()).map(level -> pathOf(level, message.tags().orElse("")));
  }

  private static boolean isPlain(int codePoint) {
    return codePoint != '+' && codePoint != '#' && isPrintable(codePoint);
  }

  /** Whether a filter matches a path. A leading wildcard does not match paths that start with $. */
  public static boolean matches(String filter, String path) {
    if (path.startsWith("$") && startsWithWildcard(filter)) {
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
  public static boolean startsWithWildcard(String filter) {
    return filter.startsWith(ONE) || filter.startsWith(ALL);
  }

  /** Returns the part of a filter before the first wildcard, including the slash. */
  public static String literalOf(String filter) {
    int one = filter.indexOf(ONE);
    int wildcard = one >= 0 ? one : filter.indexOf(ALL);
    return wildcard < 0 ? filter : filter.substring(0, wildcard);
  }

  /**
   * Returns the resource on which permissions for a path are checked: the topic, followed by the
   * other levels.
   */
  public static Resource resourceOf(String path) {
    return PathLevels.resourceOf(path);
  }

  private static BrokerException invalid(String what, String remedy) {
    return new BrokerException(ErrorCode.INVALID_PARAMETER, what, remedy);
  }
}
