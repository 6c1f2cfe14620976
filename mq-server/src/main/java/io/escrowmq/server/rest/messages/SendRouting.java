package io.escrowmq.server.rest.messages;

import io.escrowmq.broker.topics.QueueSelector;
import io.escrowmq.http.api.JsonRequests;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.messages.BulkSendController.BulkFailure;
import io.escrowmq.server.rest.messages.BulkSendController.BulkMessage;
import io.escrowmq.server.rest.messages.BulkSendController.BulkSend;
import io.escrowmq.server.rest.messages.BulkSendController.BulkSent;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;

/**
 * Chooses the brokers for sends that name none. A key goes to the broker that the clients choose
 * for that ordering key.
 */
final class SendRouting {
  /** The refusals of a send that races with a resize. They store nothing. */
  private static final Set<String> RESIZE_CODES =
      Set.of(ErrorCode.STALE_LAYOUT.name(), ErrorCode.OVERLOADED.name());

  /** With the back-off, a send waits about three seconds for a resize. */
  private static final int MAX_ATTEMPTS = 12;

  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(10, 500);

  private SendRouting() {}

  /** A topic with the layout of its queues; without a version until the catalog stores it. */
  private record RoutedTopic(
      Optional<TopicConfig> config, TopicLayout layout, ClusterServer cluster) {
    static RoutedTopic of(BrokerResolver brokers, String topic) {
      ClusterServer cluster = (ClusterServer) brokers.lifecycle().require();
      List<Routes.Route> routes = topic.isBlank() ? List.of() : cluster.routes().of(topic);
      List<Integer> queues =
          cluster.brokers().stream()
              .map(name ->
                  routes.stream()
                      .filter(it -> it.broker().name().equals(name))
                      .mapToInt(it -> it.topic().writeQueues())
                      .sum())
              .toList();
      return new RoutedTopic(
          routes.stream().findFirst().map(Routes.Route::topic),
          cluster
              .routes()
              .layout(topic)
              .orElse(new TopicLayout(TopicLayout.NO_VERSION, queues, List.of())),
          cluster);
    }

    Optional<String> keyOf(String properties) {
      return config.flatMap(it -> QueueSelector.partitionKey(it, properties));
    }

    String brokerOf(TopicLayout by, String key) {
      return cluster.brokerOf(by.queueOf(key).shard());
    }
  }

  private static boolean awaitResize(String code, int attempt, TimeSource time) {
    return RESIZE_CODES.contains(code) && attempt < MAX_ATTEMPTS && BACKOFF.sleep(attempt, time);
  }

  /** Forwards one message. */
  @Component
  static final class Single implements MergeFunction {
    private final BrokerResolver brokers;
    private final TimeSource time;

    Single(BrokerResolver brokers, TimeSource time) {
      this.brokers = brokers;
      this.time = time;
    }

    @Override
    public BrokerResponse merge(ScatterGather request) {
      SendController.ManualSendRequest message =
          JsonRequests.read(
              MessageBodyAdvice.normalize(
                  request.body().duplicate(), brokers.request().getContentType()),
              SendController.ManualSendRequest.class);
      String name = Objects.requireNonNullElse(message.topic(), "");
      for (int attempt = 1; ; attempt++) {
        RoutedTopic topic = RoutedTopic.of(brokers, name);
        Optional<String> key =
            topic.keyOf(keyProperties(message.keys(), null, message.properties()));
        BrokerResponse response =
            request.send(
                topic.brokerOf(topic.layout(), key.orElse(name)),
                key.isPresent() ? LayoutParameter.of(topic.layout()) : Map.of());
        if (response.ok() || !awaitResize(response.text("code"), attempt, time)) {
          return response;
        }
      }
    }
  }

  /**
   * Divides many messages among the brokers. Each message keeps its number, so a repeated request
   * stores nothing twice. Messages without a key of their own are placed by the idempotency key.
   */
  @Component
  static final class Bulk implements MergeFunction {
    /** Stands for the broker of a message that is already stored. */
    private static final String STORED = "";

    private final BrokerResolver brokers;
    private final TimeSource time;

    Bulk(BrokerResolver brokers, TimeSource time) {
      this.brokers = brokers;
      this.time = time;
    }

    @Override
    public BrokerResponse merge(ScatterGather request) {
      BulkSend input = request.body(BulkSend.class);
      List<@Nullable BulkMessage> messages =
          Objects.requireNonNullElse(input.messages(), List.of());
      BulkParts parts =
          new BulkParts(request, messages, BulkSendController.sendKeys(input, messages.size()));
      BulkSent sent = new BulkSent(0, 0, 0, null);
      int attempt = 0;
      do {
        RoutedTopic topic = RoutedTopic.of(brokers, brokers.nameInPath());
        if (messages.isEmpty()) {
          return request.send(topic.brokerOf(topic.layout(), ""));
        }
        sent = sendRest(topic, parts, sent);
      } while (sent.failure() != null && awaitResize(sent.failure().code(), ++attempt, time));
      return BrokerResponse.merged(sent, List.of());
    }

    private static BulkSent sendRest(RoutedTopic topic, BulkParts parts, BulkSent before) {
      List<String> targets = new ArrayList<>(Collections.nCopies(before.stored(), STORED));
      Map<Attempt, List<Integer>> lookups = new LinkedHashMap<>();
      for (int index = before.stored(); index < parts.messages().size(); index++) {
        List<Attempt> attempts = parts.attempts(topic, index);
        targets.add(attempts.getLast().broker());
        for (Attempt lookup : attempts.subList(0, attempts.size() - 1)) {
          lookups.computeIfAbsent(lookup, _ -> new ArrayList<>()).add(index);
        }
      }
      for (var lookup : lookups.entrySet()) {
        Optional<BulkFailure> failure =
            findFirstSends(
                lookup.getValue().stream().filter(it -> !targets.get(it).equals(STORED)).toList(),
                it -> parts.send(lookup.getKey().broker(), lookup.getKey().layout(), it),
                it -> targets.set(it, STORED));
        if (failure.isPresent()) {
          return new BulkSent(
              before.stored(), before.repeated(), targets.size() - before.stored(), failure.get());
        }
      }
      return sendParts(
              targets,
              (broker, indexes) ->
                  broker.equals(STORED)
                      ? BrokerResponse.merged(
                          new BulkSent(
                              indexes.size(),
                              indexes.size() - before.stored() + before.repeated(),
                              0,
                              null),
                          List.of())
                      : parts.send(broker, topic.layout(), indexes))
          .orThrow()
          .read(BulkSent.class);
    }
  }

  /** One of a message's {@link TopicLayout#attempts}, with its broker. */
  private record Attempt(String broker, TopicLayout layout) {}

  /** The messages of a bulk send, of which any selection can be forwarded. */
  private record BulkParts(
      ScatterGather request, List<@Nullable BulkMessage> messages, List<SendKey> keys) {
    List<Attempt> attempts(RoutedTopic topic, int index) {
      String key =
          Optional.ofNullable(messages.get(index))
              .flatMap(
                  it -> topic.keyOf(keyProperties(it.keys(), it.orderingKey(), it.properties())))
              .orElse(keys.getFirst().text());
      return topic.layout().attempts(it -> it.queueOf(key)).stream()
          .map(it -> new Attempt(topic.brokerOf(it, key), it))
          .toList();
    }

    BrokerResponse send(String broker, TopicLayout layout, List<Integer> indexes) {
      ScatterGather part =
          indexes.size() == messages.size()
              ? request
              : request.withBody(
                  new BulkSend(
                      keys.getFirst().text(),
                      null,
                      indexes.stream().<@Nullable BulkMessage>map(messages::get).toList(),
                      indexes.stream()
                          .<@Nullable Integer>map(it -> keys.get(it).number())
                          .toList()));
      return part.send(broker, LayoutParameter.of(layout));
    }
  }

  /**
   * Offers messages to their broker of an earlier layout, which confirms those that it has and
   * refuses the others. Returns a failure if the broker cannot tell.
   */
  static Optional<BulkFailure> findFirstSends(
      List<Integer> indexes,
      Function<List<Integer>, BrokerResponse> sender,
      Consumer<Integer> found) {
    List<Integer> rest = indexes;
    while (!rest.isEmpty()) {
      BulkSent result = sender.apply(rest).orThrow().read(BulkSent.class);
      rest.subList(0, result.stored()).forEach(found);
      rest = rest.subList(result.stored(), rest.size());
      BulkFailure failure = result.failure();
      if (failure == null) {
        continue; // a quota may have ended the request early
      }
      if (failure.status() == HttpStatus.BAD_REQUEST.value()) {
        break; // the current broker stops at this message too
      }
      if (!failure.code().equals(ErrorCode.STALE_LAYOUT.name())) {
        return Optional.of(failure);
      }
      // Confirmed messages behind a refused one are reported as uncertain.
      rest = rest.subList(1, Math.max(1, result.uncertain()));
    }
    return Optional.empty();
  }

  /**
   * Sends each broker its messages before the first failure so far. Messages that other brokers
   * have stored after that failure count as uncertain.
   *
   * @param targets the broker of each message
   * @param sender sends the messages with the given indexes to a broker
   */
  static BrokerResponse sendParts(
      List<String> targets, BiFunction<String, List<Integer>, BrokerResponse> sender) {
    int stored = targets.size();
    int touched = 0;
    int repeated = 0;
    BulkFailure failure = null;
    for (String broker : targets.stream().distinct().toList()) {
      List<Integer> indexes =
          IntStream.range(0, stored).filter(it -> targets.get(it).equals(broker)).boxed().toList();
      if (indexes.isEmpty()) {
        break;
      }
      BrokerResponse response = sender.apply(broker, indexes);
      if (!response.ok() && touched == 0) {
        return response;
      }
      BulkSent part =
          response.ok() ? response.read(BulkSent.class) : failed(response, indexes.size());
      repeated += part.repeated();
      if (part.stored() + part.uncertain() > 0) {
        touched = Math.max(touched, indexes.get(part.stored() + part.uncertain() - 1) + 1);
      }
      if (part.stored() < indexes.size()) {
        stored = indexes.get(part.stored());
        failure = part.failure();
      }
    }
    return BrokerResponse.merged(
        new BulkSent(stored, Math.min(repeated, stored), Math.max(0, touched - stored), failure),
        List.of());
  }

  private static BulkSent failed(BrokerResponse response, int messages) {
    boolean refused = HttpStatus.valueOf(response.status()).is4xxClientError();
    return new BulkSent(
        0,
        0,
        refused ? 0 : messages,
        new BulkFailure(
            response.status(),
            response.text("code"),
            response.text("detail"),
            response.text("hint")));
  }

  /** Returns the properties that can choose a queue. The broker validates the values. */
  private static String keyProperties(
      @Nullable List<? extends @Nullable String> keys,
      @Nullable String orderingKey,
      @Nullable Map<String, @Nullable String> properties) {
    return property(
            PropertyNames.ORDERING_KEY,
            properties == null
                ? orderingKey
                : properties.getOrDefault(PropertyNames.ORDERING_KEY, orderingKey))
        + property(MessageProperties.KEYS, keys == null ? null : String.join(" ", keys));
  }

  private static String property(String name, @Nullable String value) {
    return value == null || value.isEmpty()
        ? ""
        : name + MessageProperties.NAME_END + value + MessageProperties.VALUE_END;
  }
}
