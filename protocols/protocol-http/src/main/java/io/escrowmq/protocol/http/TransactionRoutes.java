package io.escrowmq.protocol.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.http.api.AddMessageRequest;
import io.escrowmq.http.api.TransactionHandlers;
import io.escrowmq.http.api.TransactionHandlers.EndRequest;
import io.escrowmq.spi.protocol.security.Caller;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;

/** Adapts this port's requests to the {@link TransactionHandlers}, which the REST API uses too. */
record TransactionRoutes(HttpListenerContext node) {

  CompletionStage<RouteResponse> open(RoutedRequest routedRequest, ByteBuffer body) {
    return handlers(routedRequest)
        .open(HttpJson.read(body, TransactionHandlers.OpenRequest.class))
        .thenApply(opened -> RouteResponse.json(opened.statusCode(), opened));
  }

  CompletionStage<RouteResponse> add(RoutedRequest routedRequest, ByteBuffer body) {
    AddMessageRequest message = HttpJson.read(body, AddMessageRequest.class);
    return ok(
        handlers(routedRequest)
            .add(routedRequest.pathVariable("id"), message, node.context().time().nowMs()));
  }

  CompletionStage<RouteResponse> commit(RoutedRequest routedRequest, ByteBuffer body) {
    return ok(
        handlers(routedRequest)
            .commit(routedRequest.pathVariable("id"), HttpJson.read(body, EndRequest.class)));
  }

  CompletionStage<RouteResponse> rollback(RoutedRequest routedRequest, ByteBuffer body) {
    return ok(
        handlers(routedRequest)
            .rollback(routedRequest.pathVariable("id"), HttpJson.read(body, EndRequest.class)));
  }

  CompletionStage<RouteResponse> messages(RoutedRequest routedRequest, ByteBuffer body) {
    String group = routedRequest.queryParameters().one("group").orElse(null);
    return ok(handlers(routedRequest).messages(routedRequest.pathVariable("id"), group));
  }

  CompletionStage<RouteResponse> openChecks(RoutedRequest routedRequest, ByteBuffer body) {
    Integer limit;
    try {
      limit =
          routedRequest
              .queryParameters()
              .one("limit")
              .map(String::strip)
              .filter(it -> !it.isEmpty())
              .map(Integer::valueOf)
              .orElse(null);
    } catch (NumberFormatException e) {
      throw TransactionHandlers.invalidLimit();
    }
    String cursor = routedRequest.queryParameters().one("cursor").orElse(null);
    return ok(
        completedFuture(
            handlers(routedRequest)
                .openChecks(routedRequest.pathVariable("group"), limit, cursor)));
  }

  CompletionStage<RouteResponse> answerCheck(RoutedRequest routedRequest, ByteBuffer body) {
    TransactionHandlers.CheckAnswer answer =
        HttpJson.read(body, TransactionHandlers.CheckAnswer.class);
    String group = routedRequest.pathVariable("group");
    return ok(
        completedFuture(
            handlers(routedRequest)
                .answerCheck(group, routedRequest.pathVariable("handle"), answer)));
  }

  private static TransactionHandlers handlers(RoutedRequest routedRequest) {
    HttpCaller caller = routedRequest.caller();
    return new TransactionHandlers(
        caller.services(),
        caller.identity(),
        caller.caller().flatMap(Caller::user),
        caller.remoteAddress());
  }

  private static CompletionStage<RouteResponse> ok(CompletionStage<?> response) {
    return response.thenApply(it -> RouteResponse.json(200, it));
  }
}
