package io.escrowmq.light.internal;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A group's message filter for one topic.
 *
 * @param type {@code TAG} or {@code SQL92}
 * @param expression the expression sent to the server
 * @param tags the tags in the expression; empty if the filter is not by tag
 */
public record SubscriptionFilter(String topic, String type, String expression, Set<String> tags) {

  private static final String ALL = "*";
  private static final String TAG = "TAG";

  /** Returns a filter that accepts every message. */
  public static SubscriptionFilter all(String topic) {
    return new SubscriptionFilter(topic, TAG, ALL, Set.of());
  }

  /**
   * Returns a filter for tags separated by {@code ||}. A blank expression or {@code *} accepts
   * every message.
   */
  public static SubscriptionFilter tags(String topic, String expression) {
    Set<String> tags =
        Stream.of(expression.split("\\|\\|", -1))
            .map(String::strip)
            .filter(tag -> !tag.isEmpty())
            .collect(Collectors.toUnmodifiableSet());
    return expression.isBlank() || expression.strip().equals(ALL)
        ? all(topic)
        : new SubscriptionFilter(topic, TAG, expression.strip(), tags);
  }

  /**
   * Returns a filter for an SQL condition on properties. A blank condition accepts every message.
   */
  public static SubscriptionFilter where(String topic, String condition) {
    return condition.isBlank()
        ? all(topic)
        : new SubscriptionFilter(topic, "SQL92", condition.strip(), Set.of());
  }

  /** Whether the filter accepts every message. */
  public boolean isAll() {
    return !isSql() && expression.equals(ALL);
  }

  /** Whether the filter is an SQL condition. */
  public boolean isSql() {
    return !type.equals(TAG);
  }

  /**
   * Whether a delivered message matches the filter's tags, if any. The client must check again,
   * because brokers compare only the hashes of tags.
   */
  public boolean accepts(MessageView message) {
    return tags.isEmpty()
        || PropertyCodec.find(message.properties(), PropertyCodec.TAG)
            .filter(tags::contains)
            .isPresent();
  }

  String json() {
    List<Integer> hashes = tags.stream().map(String::hashCode).toList();
    return "{\"topic\":%s,\"expressionType\":\"%s\",\"subString\":%s,\"tagsSet\":%s,\"codeSet\":%s,\"subVersion\":0}"
        .formatted(
            JsonElement.quote(topic),
            type,
            JsonElement.quote(expression),
            tags.stream().map(JsonElement::quote).toList(),
            hashes);
  }
}
