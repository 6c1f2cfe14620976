package io.escrowmq.light.internal;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which messages of a topic a group wants.
 *
 * @param type {@code TAG} or {@code SQL92}
 * @param expression as the server reads it
 * @param tags those that the expression names; empty if tags do not matter
 */
public record Selection(String topic, String type, String expression, Set<String> tags) {

  private static final String ALL = "*";
  private static final String TAG = "TAG";

  /** Every message. */
  public static Selection all(String topic) {
    return new Selection(topic, TAG, ALL, Set.of());
  }

  /** Those with one of the tags, which have {@code ||} between them; all for {@code *} or none. */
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

  /** Those whose properties meet a condition; all if there is none. */
  public static Selection where(String topic, String condition) {
    return condition.isBlank()
        ? all(topic)
        : new Selection(topic, "SQL92", condition.strip(), Set.of());
  }

  /** True if it leaves nothing out. */
  public boolean isAll() {
    return !isCondition() && expression.equals(ALL);
  }

  /** True if it is SQL. */
  public boolean isCondition() {
    return !type.equals(TAG);
  }

  /** Whether a message that a broker gave is really wanted: brokers compare only hashes of tags. */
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
