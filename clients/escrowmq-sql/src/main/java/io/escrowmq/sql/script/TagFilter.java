package io.escrowmq.sql.script;

import java.util.List;

/**
 * An MQTT topic filter over tags: {@code +} matches one level, and a final {@code #} the remaining
 * levels.
 */
public record TagFilter(List<String> levels) {
  public static TagFilter of(String filter) {
    return new TagFilter(List.of(filter.split("/", -1)));
  }

  boolean isValid() {
    return levels.stream().allMatch(it -> it.matches("[+#]|[^+#]*"))
        && !levels.subList(0, levels.size() - 1).contains("#");
  }

  public boolean matches(String tag) {
    String[] parts = tag.isEmpty() ? new String[0] : tag.split("/", -1);
    for (int i = 0; i < levels.size(); i++) {
      String level = levels.get(i);
      if (level.equals("#")) {
        return true;
      }
      if (i == parts.length || !(level.equals("+") || level.equals(parts[i]))) {
        return false;
      }
    }
    return parts.length == levels.size();
  }
}
