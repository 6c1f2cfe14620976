package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.TraceHeaders;
import io.escrowmq.protocol.http.alibaba.AlibabaSendRequest;
import io.escrowmq.protocol.http.alibaba.HalfMessageDecider;
import io.escrowmq.protocol.http.alibaba.HalfMessagePoller;
import io.escrowmq.protocol.http.alibaba.ReceiptFault;
import io.escrowmq.protocol.http.alibaba.SignedLogin;
import io.escrowmq.protocol.net.StageFailures;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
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
  private final HalfMessagePoller halfMessagePoller;
  private final AlibabaResponses responses;

  AlibabaRoutes(
      HttpListenerContext node, ReceiveRoutes receiveRoutes, ReceiptRoutes receiptRoutes) {
    this.node = node;
    this.receiveRoutes = receiveRoutes;
    this.receiptRoutes = receiptRoutes;
    this.halfMessagePoller = new HalfMessagePoller(node.context().time(), node.blocking());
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
    return caller
        .services()
        .sending()
        .send(
            message.request(
                caller.identity(), caller.remoteAddress(), node.context().time().nowMs()))
        .thenApply(receipt -> responses.sent(message, receipt));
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
              request,
              responses,
              caller -> pop(request, caller, maxMessages, wait, !kind.isEmpty()));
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

  private static PopRequest pop(
      RoutedRequest request, HttpCaller caller, int maxMessages, Duration wait, boolean ordered) {
    String topic = request.pathVariable("topic");
    return new PopRequest(
        caller,
        group(request),
        topic,
        PopRequest.ANY_QUEUE,
        QueueStride.ALL,
        maxMessages,
        LEASE.toMillis(),
        wait.toMillis(),
        false,
        ReceiveRoutes.filter(topic, request.queryParameters().one("tag"), Optional.empty()),
        ordered,
        "");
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
    HttpCaller caller = request.caller();
    BrokerServices services = caller.services();
    String topic = request.pathVariable("topic");
    // Check the permission up front. Otherwise an unauthorized caller would poll forever, because
    // transactions that it may not decide are filtered out.
    services.authority().require(new Need(Resource.topic(topic), Action.PUB));
    HalfMessagePoller.PollRequest query =
        new HalfMessagePoller.PollRequest(
            services.operations().transactionAdmin().pullChecks(), topic, maxMessages);
    CompletableFuture<RouteResponse> response = new CompletableFuture<>();
    receiveRoutes.registerLongPoll(response, responses);
    var _ =
        halfMessagePoller
            .await(query, wait, () -> caller.isOpen() && !response.isDone())
            .thenApply(found -> responses.half(found, services.identity().name()))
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

  private static CompletionStage<List<ReceiptFault>> decide(
      RoutedRequest request, Decision decision, List<String> handles) {
    HttpCaller caller = request.caller();
    return new HalfMessageDecider(
            caller.services().sending().transactions(),
            request.pathVariable("topic"),
            caller.identity())
        .decide(decision, handles);
  }
}
