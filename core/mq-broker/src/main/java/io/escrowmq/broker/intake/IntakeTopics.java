package io.escrowmq.broker.intake;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.List;
import java.util.stream.Stream;

/**
 * To which topics messages may go that applications leave in one intake. Who may leave them is up
 * to the rights in the database, which know nothing of topics.
 *
 * @param setting that says so, for people
 * @param patterns names of topics; a {@code *} at the end stands for any ending
 */
public record IntakeTopics(String setting, List<String> patterns) {

  private static final String ANY = "*";

  /** Every topic that clients may send to. */
  public static final IntakeTopics ALL = new IntakeTopics("", List.of(ANY));

  public IntakeTopics {
    patterns = List.copyOf(patterns);
  }

  /**
   * Reads the value of a setting: patterns with commas between them.
   *
   * @throws IllegalArgumentException if one fits no topic
   */
  public static IntakeTopics of(String setting, String text) {
    List<String> patterns = Stream.of(text.split(",", -1)).map(String::strip).toList();
    for (String pattern : patterns) {
      if (pattern.isEmpty() || !TopicNames.legalCharacters(beginning(pattern))) {
        throw new IllegalArgumentException(
            ("%s has '%s', which fits no topic: write names with commas between them; a *"
                    + " at the end of a name stands for any ending")
                .formatted(setting, pattern));
      }
    }
    return new IntakeTopics(setting, patterns);
  }

  /**
   * Refuses a topic that is not among them.
   *
   * @throws BrokerException with {@link ErrorCode#NO_PERMISSION}
   */
  public void check(String topic) {
    if (patterns.stream().noneMatch(pattern -> fits(pattern, topic))) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "this intake may not send to the topic " + topic,
          "Name a topic that " + setting + " allows, or add this one there.");
    }
  }

  private static boolean fits(String pattern, String topic) {
    return pattern.endsWith(ANY) ? topic.startsWith(beginning(pattern)) : topic.equals(pattern);
  }

  private static String beginning(String pattern) {
    return pattern.endsWith(ANY) ? pattern.substring(0, pattern.length() - 1) : pattern;
  }
}
