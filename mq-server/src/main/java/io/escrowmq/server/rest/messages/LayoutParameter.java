package io.escrowmq.server.rest.messages;

import io.escrowmq.broker.topics.QueueSelector;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells a broker by which layout another server has routed a send, as {@code
 * version:queues,queues}. The broker derives each key's queue, and refuses an outdated version.
 */
final class LayoutParameter {
  private static final String NAME = "routedByLayout";
  private static final Pattern FORMAT = Pattern.compile("(-?\\d{1,9}):(\\d{1,5}(?:,\\d{1,5})*+)");

  private LayoutParameter() {}

  static Map<String, String> of(TopicLayout layout) {
    return layout.version() == TopicLayout.NO_VERSION || layout.queues().isEmpty()
        ? Map.of()
        : Map.of(
            NAME,
            layout.version()
                + ":"
                + layout.queues().stream().map(String::valueOf).collect(Collectors.joining(",")));
  }

  static boolean isPresent(BrokerResolver brokers) {
    return brokers.request().getParameter(NAME) != null;
  }

  /** Returns the function that adds the current request's layout to a message of the topic. */
  static UnaryOperator<SendRequest> placement(BrokerResolver brokers, String topic) {
    if (!isPresent(brokers)) {
      return UnaryOperator.identity();
    }
    Matcher parts = FORMAT.matcher(brokers.request().getParameter(NAME));
    if (!parts.matches()) {
      throw MessageRequestValidator.invalid(
          "'" + NAME + "' is reserved for the servers of a cluster");
    }
    TopicLayout layout =
        new TopicLayout(
            Integer.parseInt(parts.group(1)),
            Stream.of(parts.group(2).split(",", -1)).map(Integer::valueOf).toList(),
            List.of());
    Optional<TopicConfig> config = brokers.current().topics().configured(topic);
    return request ->
        request.toBuilder()
            .layoutVersion(layout.version())
            .queue(
                config
                    .flatMap(it -> QueueSelector.partitionKey(it, request.propertiesText()))
                    .map(key -> layout.queueOf(key).queue())
                    .orElse(request.queue()))
            .build();
  }
}
