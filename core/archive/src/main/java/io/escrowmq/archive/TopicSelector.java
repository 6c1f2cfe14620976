package io.escrowmq.archive;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Selects topics by a list of names. A final {@code *} matches any suffix, and a leading {@code !}
 * excludes the matching topics. An exclusion wins regardless of its position in the list.
 */
public record TopicSelector(List<String> patterns) {

  private static final Pattern VALID = Pattern.compile("!?([%|A-Za-z0-9_-]+\\*?|\\*)");

  public TopicSelector {
    patterns = List.copyOf(patterns);
  }

  /** Whether all entries are well-formed, and at least one of them includes topics. */
  public boolean isValid() {
    return patterns.stream().allMatch(VALID.asMatchPredicate())
        && patterns.stream().anyMatch(pattern -> !pattern.startsWith("!"));
  }

  public boolean selects(String topic) {
    boolean included = false;
    for (String pattern : patterns) {
      if (!pattern.startsWith("!")) {
        included |= matches(pattern, topic);
      } else if (matches(pattern.substring(1), topic)) {
        return false;
      }
    }
    return included;
  }

  private static boolean matches(String pattern, String topic) {
    return pattern.endsWith("*")
        ? topic.regionMatches(0, pattern, 0, pattern.length() - 1)
        : topic.equals(pattern);
  }
}
