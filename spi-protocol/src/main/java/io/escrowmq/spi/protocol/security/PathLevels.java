package io.escrowmq.spi.protocol.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Internal;
import java.net.URLDecoder;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/** Splits device paths into levels, and encodes a level as a topic or group name. Stateless. */
@Internal
public final class PathLevels {

  /** The wildcard for a single level. */
  public static final String ONE = "+";

  /** The wildcard for zero or more levels, at the end of a filter. */
  public static final String ALL = "#";

  /**
   * The encoding of an empty level, because a topic name cannot be empty. No other level has this
   * encoding.
   */
  public static final String EMPTY_NAME = "%00";

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private PathLevels() {}

  /** Splits a path or filter into levels. There is at least one level, and a level may be empty. */
  public static List<String> of(String path) {
    return Arrays.asList(path.split("/", -1));
  }

  /** Whether a path, a filter or a level contains a wildcard character. */
  public static boolean hasWildcard(String text) {
    return text.contains(ONE) || text.contains(ALL);
  }

  /**
   * Whether a level of a filter has a wildcard that is not the whole level, or has {@code #}
   * although it is not the last level.
   */
  public static boolean hasMisplacedWildcard(List<String> levels, int index) {
    String level = levels.get(index);
    return hasWildcard(level)
        && !level.equals(ONE)
        && !(level.equals(ALL) && index == levels.size() - 1);
  }

  /** Returns the ACL resource of a path: the name of its topic, followed by the other levels. */
  public static Resource resourceOf(String path) {
    int slash = path.indexOf('/');
    return new Resource(
        ResourceType.TOPIC,
        slash < 0 ? toName(path) : toName(path.substring(0, slash)) + path.substring(slash));
  }

  /** Reverses {@link #toName}. Empty if no level has this name, as for retry topics. */
  public static Optional<String> fromName(String name) {
    try {
      String level = name.equals(EMPTY_NAME) ? "" : URLDecoder.decode(name, UTF_8);
      return Optional.of(level)
          .filter(it -> !it.contains("/") && !hasWildcard(it) && toName(it).equals(name));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** Percent-encodes the characters that names do not allow, for example a dot as {@code %2E}. */
  public static String toName(String level) {
    if (level.isEmpty()) {
      return EMPTY_NAME;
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
}
