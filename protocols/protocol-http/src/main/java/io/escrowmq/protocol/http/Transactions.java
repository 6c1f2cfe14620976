package io.escrowmq.protocol.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.http.api.AddMessageRequest;
import io.escrowmq.http.api.TransactionHandlers;
import io.escrowmq.http.api.TransactionHandlers.EndRequest;
import io.escrowmq.spi.protocol.security.Caller;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;

/** Adapts this port's requests to the {@link TransactionHandlers}, which the REST API uses too. */
record Transactions(HttpNode node) {

  CompletionStage<Answer> open(Request request, ByteBuffer body) {
    return handlers(request)
        .open(Json.read(body, TransactionHandlers.OpenRequest.class))
        .thenApply(opened -> Answer.json(opened.statusCode(), opened));
  }

  CompletionStage<Answer> add(Request request, ByteBuffer body) {
    AddMessageRequest message = Json.read(body, AddMessageRequest.class);
    return ok(handlers(request).add(request.name("id"), message, node.context().time().nowMs()));
  }

  CompletionStage<Answer> commit(Request request, ByteBuffer body) {
    return ok(handlers(request).commit(request.name("id"), Json.read(body, EndRequest.class)));
  }

  CompletionStage<Answer> rollback(Request request, ByteBuffer body) {
    return ok(handlers(request).rollback(request.name("id"), Json.read(body, EndRequest.class)));
  }

  CompletionStage<Answer> messages(Request request, ByteBuffer body) {
    String group = request.query().one("group").orElse(null);
    return ok(handlers(request).messages(request.name("id"), group));
  }

  CompletionStage<Answer> openChecks(Request request, ByteBuffer body) {
    Integer limit;
    try {
      limit =
          request
              .query()
              .one("limit")
              .map(String::strip)
              .filter(it -> !it.isEmpty())
              .map(Integer::valueOf)
              .orElse(null);
    } catch (NumberFormatException e) {
      throw TransactionHandlers.invalidLimit();
    }
    String cursor = request.query().one("cursor").orElse(null);
    return ok(completedFuture(handlers(request).openChecks(request.name("group"), limit, cursor)));
  }

  CompletionStage<Answer> answerCheck(Request request, ByteBuffer body) {
    TransactionHandlers.CheckAnswer answer = Json.read(body, TransactionHandlers.CheckAnswer.class);
    String group = request.name("group");
    return ok(
        completedFuture(handlers(request).answerCheck(group, request.name("handle"), answer)));
  }

  private static TransactionHandlers handlers(Request request) {
    HttpCaller caller = request.caller();
    return new TransactionHandlers(
        caller.services(),
        caller.identity(),
        caller.caller().flatMap(Caller::user),
        caller.remoteAddress());
  }

  private static CompletionStage<Answer> ok(CompletionStage<?> response) {
    return response.thenApply(it -> Answer.json(200, it));
  }
}
