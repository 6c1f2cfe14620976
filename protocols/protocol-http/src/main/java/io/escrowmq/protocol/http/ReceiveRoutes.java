package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.LeasedBatch;
import io.escrowmq.protocol.http.shard.ReceiveCall;
import io.escrowmq.protocol.net.StageFailures;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.PopRequest.Batching;
import io.escrowmq.spi.protocol.Subscription;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The routes with which consumers poll for messages. A waiting long poll holds no platform thread.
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
        public RouteResponse found(List<LeasedBatch> batches) {
          BodyDecompressor bodyDecompressor = new BodyDecompressor();
          return RouteResponse.json(
              OK,
              HttpJson.write(
                  new Received(
                      batches.stream()
                          .flatMap(batch ->
                              batch.answer().messages().stream()
                                  .map(message ->
                                      DeliveredMessageJson.of(
                                          message,
                                          batch.answer().lease(),
                                          batch.broker(),
                                          bodyDecompressor)))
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
    RouteResponse found(List<LeasedBatch> batches);
  }

  CompletionStage<RouteResponse> receive(RoutedRequest request, ByteBuffer body) {
    return receive(request, JSON, callOf(request, body, MAX_MESSAGES));
  }

  /** Receives one message as the body of the response. */
  CompletionStage<RouteResponse> next(RoutedRequest request, ByteBuffer body) {
    return receive(request, new RawMessageFormat(), callOf(request, body, 1));
  }

  /** Polls for messages and responds in the given format. */
  CompletionStage<RouteResponse> receive(
      RoutedRequest request, ResponseFormat responseFormat, ReceiveCall call) {
    CompletableFuture<RouteResponse> routeResponse = new CompletableFuture<>();
    HttpCaller caller = request.caller().whileOpen(() -> !routeResponse.isDone());
    registerLongPoll(routeResponse, responseFormat);
    var _ =
        node.router()
            .receive(caller, call, Integer.MAX_VALUE)
            .thenAcceptAsync(
                batches ->
                    deliver(caller, call, batches, new LongPoll(routeResponse, responseFormat)),
                node.blocking())
            .whenComplete((_, failure) -> {
              if (failure != null) {
                routeResponse.completeExceptionally(StageFailures.causeOf(failure));
              }
            });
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

  private static ReceiveCall callOf(RoutedRequest request, ByteBuffer body, int maxMessages) {
    JsonObject params = HttpJson.readObject(body);
    String topic = params.text("topic");
    boolean ordered = params.flag("ordered");
    ReceiveCall call =
        new ReceiveCall(
            request.pathVariable("group"),
            topic,
            (int) params.number("max", Math.min(DEFAULT_MESSAGES, maxMessages), 1, maxMessages),
            params.number("leaseMs", DEFAULT_LEASE_MS, 1, MAX_LEASE_MS),
            params.number("waitMs", 0, 0, MAX_WAIT_MS),
            filter(topic, params.optionalText("filter"), params.optionalText("filterType")),
            params.has("ordered") ? ordered : null,
            params.optionalText("attemptId").orElse(""),
            Batching.WHOLE);
    params.rejectUnknownMembers();
    return call;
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

  private void deliver(
      HttpCaller caller, ReceiveCall call, List<LeasedBatch> batches, LongPoll poll) {
    Runnable release =
        () ->
            batches.forEach(
                it -> node.router().release(caller, call, it.broker(), it.deliveries()));
    try {
      RouteResponse response =
          batches.isEmpty()
              ? poll.format().nothing()
              : poll.format().found(batches).ifLost(() -> node.blocking().execute(release));
      if (!poll.response().complete(response)) {
        release.run();
      }
    } finally {
      batches.forEach(it -> it.answer().close());
    }
  }

  /** Completes all long polls without messages. */
  void completeLongPolls() {
    waiting.forEach(poll -> poll.response().complete(poll.format().nothing()));
  }

  private record LongPoll(CompletableFuture<RouteResponse> response, ResponseFormat format) {}
}
