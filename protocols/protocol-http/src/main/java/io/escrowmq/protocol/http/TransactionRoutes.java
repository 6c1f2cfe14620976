package io.escrowmq.protocol.http;

import io.escrowmq.http.api.AddMessageRequest;
import io.escrowmq.http.api.JsonRequests;
import io.escrowmq.http.api.MessageJsonNormalizer;
import io.escrowmq.http.api.TraceHeaders;
import io.escrowmq.http.api.TransactionHandlers;
import io.escrowmq.http.api.TransactionHandlers.EndRequest;
import io.escrowmq.http.api.routing.TransactionCall;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Adapts this port's requests to the {@link TransactionHandlers}, which the REST API uses too. */
record TransactionRoutes(HttpListenerContext node) {

  CompletionStage<RouteResponse> open(RoutedRequest request, ByteBuffer body) {
    return node.router()
        .transaction(
            request.caller(),
            new TransactionCall.Open(HttpJson.read(body, TransactionHandlers.OpenRequest.class)))
        .thenApply(opened -> RouteResponse.json(opened.statusCode(), opened));
  }

  CompletionStage<RouteResponse> add(RoutedRequest request, ByteBuffer body) {
    AddMessageRequest message =
        JsonRequests.read(MessageJsonNormalizer.single(body), AddMessageRequest.class);
    TraceHeaders trace = TraceHeaders.of(request.headers()::getAll);
    return ok(
        request,
        new TransactionCall.Add(
            request.pathVariable("id"),
            message,
            trace,
            node.context().time().nowMs(),
            Optional.empty()));
  }

  CompletionStage<RouteResponse> commit(RoutedRequest request, ByteBuffer body) {
    return ok(
        request,
        new TransactionCall.End(
            request.pathVariable("id"), true, HttpJson.read(body, EndRequest.class)));
  }

  CompletionStage<RouteResponse> rollback(RoutedRequest request, ByteBuffer body) {
    return ok(
        request,
        new TransactionCall.End(
            request.pathVariable("id"), false, HttpJson.read(body, EndRequest.class)));
  }

  CompletionStage<RouteResponse> messages(RoutedRequest request, ByteBuffer body) {
    String group = request.queryParameters().one("group").orElse(null);
    return ok(request, new TransactionCall.Messages(request.pathVariable("id"), group));
  }

  CompletionStage<RouteResponse> openChecks(RoutedRequest request, ByteBuffer body) {
    Integer limit;
    try {
      limit =
          request
              .queryParameters()
              .one("limit")
              .map(String::strip)
              .filter(it -> !it.isEmpty())
              .map(Integer::valueOf)
              .orElse(null);
    } catch (NumberFormatException e) {
      throw TransactionHandlers.invalidLimit();
    }
    String cursor = request.queryParameters().one("cursor").orElse(null);
    return ok(
        request, new TransactionCall.OpenChecks(request.pathVariable("group"), limit, cursor));
  }

  CompletionStage<RouteResponse> answerCheck(RoutedRequest request, ByteBuffer body) {
    TransactionHandlers.CheckAnswer answer =
        HttpJson.read(body, TransactionHandlers.CheckAnswer.class);
    String group = request.pathVariable("group");
    return ok(
        request, new TransactionCall.AnswerCheck(group, request.pathVariable("handle"), answer));
  }

  private CompletionStage<RouteResponse> ok(RoutedRequest request, TransactionCall<?> call) {
    return node.router()
        .transaction(request.caller(), call)
        .thenApply(it -> RouteResponse.json(200, it));
  }
}
