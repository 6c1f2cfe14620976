package io.escrowmq.light.internal;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A group's message filter for one topic.
 * @param type {@code TAG} or {@code SQL92}
 * @param expression the expression sent to the server
 * @param tags the tags in the expression; empty if the filter is not by tag
 */
public record Selection(String topic, String type, String expression, Set<String> tags) {

  private static final String ALL = "*";
  private static final String TAG = "TAG";

  /**
   * Returns a filter that accepts every message.
   */
  public static Selection all(String topic) {
    return new Selection(topic, TAG, ALL, Set.of());
  }

  /**
   * Returns a filter for tags separated by {@code ||}. A blank expression or {@code *} accepts every message.
   */
  public static Selection tags(String topic, String expression) {
    Set<String> tags =
        Stream.of(expression.split("\\|\\|", -1))
            .map(String::strip)
            .filter(tag -> !tag.isEmpty())
            .collect(Collectors.toUnmodifiableSet());
    return expression.isBlank() || expression.strip().equals(ALL)
        ? all(topic)
        : new Selection(topic, TAG, expression.strip(), tags);
  }

  /**
   * Returns a filter for an SQL condition on properties. A blank condition accepts every message.
   */
  public static Selection where(String topic, String condition) {
    return condition.isBlank()
        ? all(topic)
        : new Selection(topic, "SQL92", condition.strip(), Set.of());
  }

  /**
   * Whether the filter accepts every message.
   */
  public boolean isAll() {
    return !isCondition() && expression.equals(ALL);
  }

  /**
   * Whether the filter is an SQL condition.
   */
  public boolean isCondition() {
    return !type.equals(TAG);
  }

  /**
   * Whether a delivered message really matches the tags. Brokers compare only tag hashes.
   */
  public boolean takes(StoredMessage message) {
    return tags.isEmpty() || message.property(Properties.TAG).filter(tags::contains).isPresent();
  }

  String json() {
    List<Integer> hashes = tags.stream().map(String::hashCode).toList();
    return "{\"topic\":%s,\"expressionType\":\"%s\",\"subString\":%s,\"tagsSet\":%s,\"codeSet\":%s,\"subVersion\":0}"
        .formatted(
            Json.quote(topic),
            type,
            Json.quote(expression),
            tags.stream().map(Json::quote).toList(),
            hashes);
  }
}
