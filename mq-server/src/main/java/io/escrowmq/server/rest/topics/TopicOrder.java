package io.escrowmq.server.rest.topics;

import io.escrowmq.server.overview.TopicUsage;
import io.escrowmq.server.rest.ApiException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * The order of the topic list, expressed as the ascending keys by which a {@code ResultPage} is
 * sorted and continued.
 */
record TopicOrder(String column, boolean descending) {

  private static final String NAME = "name";
  private static final Map<String, ToDoubleFunction<TopicUsage>> FIGURES =
      Map.of(
          "messages",
          TopicUsage::messages,
          "size",
          it -> Objects.requireNonNullElse(it.sizeBytes(), 0L),
          "in",
          TopicUsage::inPerSecond,
          "out",
          TopicUsage::outPerSecond);

  /** Above every character of a topic's name. */
  private static final int MAX_ASCII = 127;

  static TopicOrder parse(@Nullable String sort, @Nullable String order) {
    String column = Objects.requireNonNullElse(sort, NAME);
    if (!column.equals(NAME) && !FIGURES.containsKey(column)) {
      throw ApiException.invalid(
          "Topics cannot be sorted by '" + sort + "'", "Use name, messages, size, in or out.");
    }
    if (order != null && !order.matches("asc|desc")) {
      throw ApiException.invalid("'order' cannot be '" + order + "'", "Use asc or desc.");
    }
    return new TopicOrder(column, order == null ? !column.equals(NAME) : order.equals("desc"));
  }

  boolean needsUsage() {
    return !column.equals(NAME);
  }

  String key(String topic, @Nullable TopicUsage usage) {
    ToDoubleFunction<TopicUsage> figure = FIGURES.get(column);
    if (figure == null || usage == null) {
      return descending ? inverted(topic) : topic;
    }
    // The bits of doubles that are not negative sort like their values.
    long bits = Double.doubleToLongBits(figure.applyAsDouble(usage));
    return HexFormat.of().toHexDigits(descending ? ~bits : bits) + topic;
  }

  /** The terminator sorts a name after the longer names that begin with it. */
  private static String inverted(String name) {
    StringBuilder key = new StringBuilder();
    name.chars().forEach(c -> key.append((char) (MAX_ASCII - c)));
    return key.append((char) MAX_ASCII).toString();
  }
}
