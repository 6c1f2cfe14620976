package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.net.PollingConsumer;
import io.escrowmq.protocol.net.StageFailures;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.Subscription;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The routes with which consumers poll for messages. A waiting long poll holds no thread.
 * Thread-safe.
 */
final class ReceiveRoutes {

  private static final int OK = 200;
  private static final int DEFAULT_MESSAGES = 32;
  static final int MAX_MESSAGES = 256;
  static final long MAX_WAIT_S = 60;
  private static final long MAX_WAIT_MS = Duration.ofSeconds(MAX_WAIT_S).toMillis();
  static final long DEFAULT_LEASE_MS = Duration.ofMinutes(1).toMillis();
  static final long MAX_LEASE_MS = Duration.ofHours(12).toMillis();

  private static final ResponseFormat JSON =
      new ResponseFormat() {
        @Override
        public RouteResponse nothing() {
          return RouteResponse.json(OK, new Received(List.of()));
        }

        @Override
        public RouteResponse found(PopAnswer found, String broker) {
          BodyDecompressor bodyDecompressor = new BodyDecompressor();
          return RouteResponse.json(
              OK,
              HttpJson.write(
                  new Received(
                      found.messages().stream()
                          .map(message ->
                              DeliveredMessageJson.of(
                                  message, found.lease(), broker, bodyDecompressor))
                          .toList())));
        }
      };

  private final HttpListenerContext node;
  private final Set<LongPoll> waiting = ConcurrentHashMap.newKeySet();

  ReceiveRoutes(HttpListenerContext node) {
    this.node = node;
  }

  /** The messages leased to the consumer; empty if none arrived. */
  record Received(List<DeliveredMessageJson> messages) {}

  /** Formats the result of a poll. */
  interface ResponseFormat {

    /** Returns the response for a poll that timed out without messages. */
    RouteResponse nothing();

    /**
     * Returns the response with the leased messages, whose bytes are valid only during this call.
     */
    RouteResponse found(PopAnswer found, String broker);
  }

  CompletionStage<RouteResponse> receive(RoutedRequest request, ByteBuffer body) {
    return receive(request, JSON, caller -> pop(request, caller, body, MAX_MESSAGES));
  }

  /** Receives one message as the body of the response. */
  CompletionStage<RouteResponse> next(RoutedRequest request, ByteBuffer body) {
    return receive(request, new RawMessageFormat(), caller -> pop(request, caller, body, 1));
  }

  /**
   * Polls for messages and responds in the given format.
   *
   * @param params builds the POP request for the caller that is passed to it
   */
  CompletionStage<RouteResponse> receive(
      RoutedRequest request,
      ResponseFormat responseFormat,
      Function<HttpCaller, PopRequest> params) {
    CompletableFuture<RouteResponse> routeResponse = new CompletableFuture<>();
    PopRequest pop = params.apply(request.caller().whileOpen(() -> !routeResponse.isDone()));
    PopServices popping = request.caller().services().consuming().popping();
    PendingPop from =
        new PendingPop(popping, pop, request.caller().services().identity().name(), responseFormat);
    registerLongPoll(routeResponse, responseFormat);
    try {
      var _ =
          popping
              .pop(pop)
              .whenCompleteAsync(
                  (found, failure) -> answer(from, found, failure, routeResponse), node.blocking());
    } catch (RuntimeException e) {
      routeResponse.completeExceptionally(e);
    }
    return routeResponse;
  }

  /** Registers a long poll. If the server stops first, the poll completes without messages. */
  void registerLongPoll(
      CompletableFuture<RouteResponse> routeResponse, ResponseFormat responseFormat) {
    if (node.traffic().value(TrafficMetric.ANSWERS_UNSENT_BYTES)
        > node.settings().limits().unsentBytes()) {
      throw HttpRequestException.overloaded(
          "Too many responses are waiting to be read by clients ("
              + HttpSettings.PREFIX
              + ".max-unsent-size)",
          "Try again.");
    }
    LongPoll poll = new LongPoll(routeResponse, responseFormat);
    waiting.add(poll);
    node.traffic().add(TrafficMetric.RECEIVES_WAITING, 1);
    var _ =
        routeResponse.whenComplete((_, _) -> {
          waiting.remove(poll);
          node.traffic().add(TrafficMetric.RECEIVES_WAITING, -1);
        });
    if (node.traffic().requests().isClosed()) {
      // The server is stopping, and may have completed the other long polls before this one was
      // registered.
      routeResponse.complete(responseFormat.nothing());
    }
  }

  private static PopRequest pop(
      RoutedRequest request, HttpCaller caller, ByteBuffer body, int maxMessages) {
    JsonObject params = HttpJson.readObject(body);
    String topic = params.text("topic");
    PopRequest pop =
        new PopRequest(
            caller,
            request.pathVariable("group"),
            topic,
            PopRequest.ANY_QUEUE,
            QueueStride.ALL,
            (int) params.number("max", Math.min(DEFAULT_MESSAGES, maxMessages), 1, maxMessages),
            params.number("leaseMs", DEFAULT_LEASE_MS, 1, MAX_LEASE_MS),
            params.number("waitMs", 0, 0, MAX_WAIT_MS),
            false,
            filter(topic, params.optionalText("filter"), params.optionalText("filterType")),
            params.flag("ordered"),
            params.optionalText("attemptId").orElse(""));
    params.rejectUnknownMembers();
    return pop;
  }

  static Optional<Subscription> filter(
      String topic, Optional<String> filter, Optional<String> filterType) {
    String type = filterType.orElse(Subscription.TAG);
    if (!type.equals(Subscription.TAG) && !type.equals(Subscription.SQL92)) {
      throw HttpProblemException.invalid(
          "'filterType' is '" + type + "'", "Use TAG (the default) or SQL92.");
    }
    return filter.map(text -> new Subscription(topic, type, text, 0));
  }

  /** The context of a POP request whose messages are to be delivered. */
  private record PendingPop(
      PopServices popping, PopRequest pop, String broker, ResponseFormat responseFormat) {

    /**
     * Makes messages that the consumer did not receive available to other consumers immediately.
     * Blocks.
     */
    void releaseLeases(List<Delivery> deliveries) {
      PollingConsumer.releaseLeases(popping, pop, deliveries);
    }
  }

  private void answer(
      PendingPop from,
      @Nullable PopAnswer found,
      @Nullable Throwable failure,
      CompletableFuture<RouteResponse> routeResponse) {
    if (found == null) {
      routeResponse.completeExceptionally(StageFailures.causeOf(failure));
      return;
    }
    try (found) {
      switch (found.status()) {
        case NOTHING_NEW -> routeResponse.complete(from.responseFormat().nothing());
        case TOO_MANY_WAITING ->
            routeResponse.completeExceptionally(
                HttpRequestException.overloaded(
                    "No message is available, and too many consumers are waiting",
                    "Retry later, or without 'waitMs'."));
        case FOUND -> deliver(from, found, routeResponse);
      }
    } catch (RuntimeException e) {
      // Top-level handler: the leased messages are redelivered when their leases expire.
      routeResponse.completeExceptionally(e);
    }
  }

  private void deliver(
      PendingPop from, PopAnswer found, CompletableFuture<RouteResponse> routeResponse) {
    List<Delivery> deliveries =
        found.messages().stream().map(message -> Delivery.of(message, found.lease())).toList();
    RouteResponse full =
        from.responseFormat()
            .found(found, from.broker())
            .ifLost(() -> node.blocking().execute(() -> from.releaseLeases(deliveries)));
    if (!routeResponse.complete(full)) {
      from.releaseLeases(deliveries);
    }
  }

  /** Completes all long polls without messages. */
  void completeLongPolls() {
    waiting.forEach(poll -> poll.response().complete(poll.format().nothing()));
  }

  private record LongPoll(CompletableFuture<RouteResponse> response, ResponseFormat format) {}
}
