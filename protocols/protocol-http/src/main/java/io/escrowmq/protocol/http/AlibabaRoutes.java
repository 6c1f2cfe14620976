package io.escrowmq.protocol.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.TraceHeaders;
import io.escrowmq.protocol.http.alibaba.AlibabaProducer;
import io.escrowmq.protocol.http.alibaba.AlibabaSendRequest;
import io.escrowmq.protocol.http.alibaba.ReceiptFault;
import io.escrowmq.protocol.http.alibaba.SignedLogin;
import io.escrowmq.protocol.http.routing.HalfMessageRouter;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.ReceiveCall;
import io.escrowmq.protocol.http.shard.SendCall;
import io.escrowmq.protocol.net.StageFailures;
import io.escrowmq.spi.protocol.PopRequest.Batching;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.netty.handler.codec.http.HttpRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles the requests of Alibaba's published SDKs, which use one URL per topic. The wire format is
 * in the package {@code alibaba}; the behavior is otherwise that of the other routes. Thread-safe.
 */
final class AlibabaRoutes {

  private static final String TOPICS = "/topics/";
  static final String PATH = TOPICS + "{topic}/messages";

  private static final Set<String> PARAMETERS =
      Set.of("consumer", "numOfMessages", "waitseconds", "tag", "trans", "ns");

  /**
   * How long a received message is hidden from other consumers: the time that Alibaba's SDKs
   * document.
   */
  private static final Duration LEASE = Duration.ofMinutes(5);

  private final HttpListenerContext node;
  private final ReceiveRoutes receiveRoutes;
  private final ReceiptRoutes receiptRoutes;
  private final HalfMessageRouter halfMessages;
  private final AlibabaResponses responses;

  AlibabaRoutes(
      HttpListenerContext node, ReceiveRoutes receiveRoutes, ReceiptRoutes receiptRoutes) {
    this.node = node;
    this.receiveRoutes = receiveRoutes;
    this.receiptRoutes = receiptRoutes;
    this.halfMessages = new HalfMessageRouter(node.router(), node.context().time());
    this.responses = new AlibabaResponses(node.context().time());
  }

  /** Returns whether the request is for one of these routes. */
  static boolean isFor(HttpRequest head) {
    return head.uri().startsWith(TOPICS);
  }

  /**
   * Returns the signature of the request; empty if the request is unsigned or for another route.
   */
  static Optional<SignedLogin> login(HttpRequest head, long nowMs) {
    return isFor(head) ? SignedLogin.of(head, nowMs) : Optional.empty();
  }

  CompletionStage<RouteResponse> send(RoutedRequest request, ByteBuffer body) {
    request.queryParameters().refuseOthers(PARAMETERS, "");
    AlibabaSendRequest message =
        AlibabaSendRequest.read(request.pathVariable("topic"), body)
            .with(TraceHeaders.of(request.headers()::getAll));
    HttpCaller caller = request.caller();
    SendRequest send =
        message.request(caller.identity(), caller.remoteAddress(), node.context().time().nowMs());
    return node.router()
        .send(caller, List.of(new SendCall(send, Optional.empty())))
        .getFirst()
        .thenApply(sent -> responses.sent(message, sent.receiptOrRefusal()));
  }

  /** Returns messages to a consumer, or half messages to their producer. */
  CompletionStage<RouteResponse> receive(RoutedRequest request, ByteBuffer body) {
    QueryParameters queryParameters = request.queryParameters();
    queryParameters.refuseOthers(PARAMETERS, "");
    int maxMessages =
        (int) queryParameters.number("numOfMessages", 1, 1, ReceiveRoutes.MAX_MESSAGES);
    Duration wait =
        Duration.ofSeconds(queryParameters.number("waitseconds", 0, 0, ReceiveRoutes.MAX_WAIT_S));
    String kind = queryParameters.one("trans").orElse("");
    return switch (kind) {
      case "", "order" ->
          receiveRoutes.receive(
              request, responses, callOf(request, maxMessages, wait, !kind.isEmpty()));
      case "pop" -> pollHalfMessages(request, maxMessages, wait);
      default -> throw unknown(kind);
    };
  }

  private static HttpProblemException unknown(String kind) {
    return HttpProblemException.invalid(
        "'trans' is '" + kind + "', which is not supported",
        "Consumers omit 'trans' or set it to 'order'; producers set it to 'pop', 'commit'"
            + " or 'rollback'.");
  }

  private static ReceiveCall callOf(
      RoutedRequest request, int maxMessages, Duration wait, boolean ordered) {
    String topic = request.pathVariable("topic");
    return new ReceiveCall(
        group(request),
        topic,
        maxMessages,
        LEASE.toMillis(),
        wait.toMillis(),
        ReceiveRoutes.filter(topic, request.queryParameters().one("tag"), Optional.empty()),
        ordered ? true : null,
        "",
        Batching.WHOLE);
  }

  private static String group(RoutedRequest request) {
    return request
        .queryParameters()
        .one("consumer")
        .filter(name -> !name.isEmpty())
        .orElseThrow(() -> HttpProblemException.missing("consumer"));
  }

  private CompletionStage<RouteResponse> pollHalfMessages(
      RoutedRequest request, int maxMessages, Duration wait) {
    AlibabaProducer producer = producerOf(request);
    CompletableFuture<RouteResponse> response = new CompletableFuture<>();
    receiveRoutes.registerLongPoll(response, responses);
    HttpCaller caller = request.caller().whileOpen(() -> !response.isDone());
    var _ =
        CompletableFuture.supplyAsync(
                () -> halfMessages.await(caller, producer, maxMessages, wait), node.blocking())
            .thenApply(found -> responses.half(found, caller.services().identity().name()))
            .whenComplete((given, failure) -> {
              if (given != null) {
                response.complete(given);
              } else {
                response.completeExceptionally(StageFailures.causeOf(failure));
              }
            });
    return response;
  }

  /** Acknowledges messages, or decides half messages. */
  CompletionStage<RouteResponse> settle(RoutedRequest request, ByteBuffer body) {
    request.queryParameters().refuseOthers(PARAMETERS, "");
    List<String> receiptHandles = ReceiptFault.receipts(body);
    String kind = request.queryParameters().one("trans").orElse("");
    CompletionStage<List<ReceiptFault>> faults =
        switch (kind) {
          case "" ->
              receiptRoutes
                  .acknowledge(request.caller(), group(request), receiptHandles)
                  .thenApply(outcomes -> ReceiptFault.of(receiptHandles, outcomes));
          case "commit" -> decide(request, Decision.COMMIT, receiptHandles);
          case "rollback" -> decide(request, Decision.ROLLBACK, receiptHandles);
          default -> throw unknown(kind);
        };
    return faults.thenApply(responses::settled);
  }

  private CompletionStage<List<ReceiptFault>> decide(
      RoutedRequest request, Decision decision, List<String> handles) {
    return completedFuture(
        halfMessages.decide(request.caller(), producerOf(request), decision, handles));
  }

  private static AlibabaProducer producerOf(RoutedRequest request) {
    return new AlibabaProducer(
        request.pathVariable("topic"),
        request.caller().userName(),
        request.queryParameters().one("consumer").orElse(""));
  }
}
