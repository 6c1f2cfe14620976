package io.escrowmq.server.settings;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.List;
import java.util.stream.Stream;

/**
 * The topics to which the rows of one outbox may be sent. Database privileges control which users
 * may insert rows, but cannot restrict topics.
 *
 * @param setting the name of the setting that defines the list, for error messages
 * @param patterns topic names; a trailing {@code *} matches any suffix
 */
public record TopicAllowlist(String setting, List<String> patterns) {

  private static final String ANY = "*";

  /** Allows every topic that clients may send to. */
  public static final TopicAllowlist ALL = new TopicAllowlist("", List.of(ANY));

  public TopicAllowlist {
    patterns = List.copyOf(patterns);
  }

  /**
   * Parses the value of a setting: a comma-separated list of patterns.
   *
   * @throws IllegalArgumentException if a pattern cannot match any topic name
   */
  public static TopicAllowlist of(String setting, String text) {
    List<String> patterns = Stream.of(text.split(",", -1)).map(String::strip).toList();
    for (String pattern : patterns) {
      if (pattern.isEmpty() || !TopicNames.legalCharacters(prefix(pattern))) {
        throw new IllegalArgumentException(
            ("%s has '%s', which is not a valid topic pattern: use comma-separated topic"
                    + " names; a trailing * matches any suffix")
                .formatted(setting, pattern));
      }
    }
    return new TopicAllowlist(setting, patterns);
  }

  /**
   * Rejects a topic that matches none of the patterns.
   *
   * @throws BrokerException with {@link ErrorCode#NO_PERMISSION}
   */
  public void check(String topic) {
    if (patterns.stream().noneMatch(pattern -> matches(pattern, topic))) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "this table may not send to the topic " + topic,
          "Use a topic that " + setting + " allows, or add this topic to that setting.");
    }
  }

  private static boolean matches(String pattern, String topic) {
    return pattern.endsWith(ANY) ? topic.startsWith(prefix(pattern)) : topic.equals(pattern);
  }

  private static String prefix(String pattern) {
    return pattern.endsWith(ANY) ? pattern.substring(0, pattern.length() - 1) : pattern;
  }
}
