package io.escrowmq.links.session;

import io.escrowmq.broker.filter.FilterCompiler;
import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.links.LinkFilters;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.List;
import java.util.stream.Stream;

/**
 * Maps one source topic of a link to its target topic.
 *
 * @param tagPrefix the path that is put before each tag; empty for none
 * @param filter tags or an SQL92 expression; empty for all messages
 */
public record TopicMapping(String source, String target, String tagPrefix, String filter) {

  /**
   * Parses a list such as {@code sales,sensors>sensors/shop-17}.
   *
   * @throws BrokerException if a name is invalid, or a source occurs twice
   */
  public static List<TopicMapping> parseAll(String text) {
    List<TopicMapping> all =
        Stream.of(text.split(",", -1))
            .filter(it -> !it.isBlank())
            .map(TopicMapping::parse)
            .toList();
    if (all.stream().map(TopicMapping::source).distinct().count() < all.size()) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "a source topic occurs twice",
          "Give each topic one target.");
    }
    return all;
  }

  private static TopicMapping parse(String text) {
    String[] sides = text.split(">", 2);
    String source = sides[0].strip();
    String[] target = sides[sides.length - 1].strip().split("/", 2);
    if (source.contains("/") || text.strip().endsWith("/")) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "'" + text.strip() + "' is not a topic mapping",
          "Write TOPIC, TOPIC>TARGET or TOPIC>TARGET/PATH. To copy only some paths, set a filter.");
    }
    TopicNames.checkTopic(source);
    TopicNames.checkTopic(target[0]);
    if (target.length == 2) {
      DevicePaths.checkPath(target[0] + "/" + target[1]);
    }
    return new TopicMapping(source, target[0], target.length == 2 ? target[1] : "", "");
  }

  /** Returns a mapping with a filter. Throws a {@code BrokerException} if the filter is invalid. */
  public TopicMapping withFilter(String expression) {
    LinkFilters.rejectTagPatterns(expression);
    MessageFilter _ = new FilterCompiler().of(LinkFilters.subscription(source, expression));
    return new TopicMapping(source, target, tagPrefix, expression);
  }
}
