package io.escrowmq.light.internal;

/** The brokers' rules for the names of topics. */
public final class TopicNames {
  private static final String SYMBOLS = "_|%-";
  private static final int MAX_LENGTH = 127;

  private TopicNames() {}

  /** Whether a name is not empty, and has only the characters that topics and groups allow. */
  public static boolean hasValidCharacters(String name) {
    for (int at = 0; at < name.length(); at++) {
      char next = name.charAt(at);
      if (next > Byte.MAX_VALUE
          || !(Character.isLetterOrDigit(next) || SYMBOLS.indexOf(next) >= 0)) {
        return false;
      }
    }
    return !name.isEmpty();
  }

  /** Whether a name has 1 to 127 valid characters. */
  public static boolean isValid(String name) {
    return name.length() <= MAX_LENGTH && hasValidCharacters(name);
  }

  /** Whether a name is valid, and lacks the prefix {@code %} of topics that brokers create. */
  public static boolean isApplicationTopic(String name) {
    return isValid(name) && !name.startsWith("%");
  }

  /** Whether a name is that of a group's retry or dead-letter topic, which may be longer. */
  static boolean isGroupTopic(String name) {
    return (name.startsWith("%RETRY%") || name.startsWith("%DLQ%")) && hasValidCharacters(name);
  }
}
