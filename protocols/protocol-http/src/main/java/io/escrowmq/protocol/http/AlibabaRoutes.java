package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.protocol.http.alibaba.HalfDecisions;
import io.escrowmq.protocol.http.alibaba.HalfMessages;
import io.escrowmq.protocol.http.alibaba.ReceiptFault;
import io.escrowmq.protocol.http.alibaba.SentMessage;
import io.escrowmq.protocol.http.alibaba.SignedLogin;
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
 * Handles the requests of Alibaba's published SDKs, which use one URL per topic. The wire format is in the package {@code alibaba}; the behavior is otherwise that of the other routes. Thread-safe.
 */
final class AlibabaRoutes {

  private static final String TOPICS = "/topics/";
  static final String PATH = TOPICS + "{topic}/messages";

  private static final Set<String> PARAMETERS =
      Set.of("consumer", "numOfMessages", "waitseconds", "tag", "trans", "ns");

  /**
   * The lease duration that the SDKs document to their users.
   */
  private static final Duration LEASE = Duration.ofMinutes(5);

  private final HttpNode node;
  private final Receiving receiving;
  private final Receipts receipts;
  private final HalfMessages halfMessages;
  private final AlibabaAnswers answers;

  AlibabaRoutes(HttpNode node, Receiving receiving, Receipts receipts) {
    this.node = node;
    this.receiving = receiving;
    this.receipts = receipts;
    this.halfMessages = new HalfMessages(node.context().time(), node.blocking());
    this.answers = new AlibabaAnswers(node.context().time());
  }

  /**
   * Returns whether the request is for one of these routes.
   */
  static boolean isFor(HttpRequest head) {
    return head.uri().startsWith(TOPICS);
  }

  /**
   * Returns the signature of the request; empty if the request is unsigned or for another route.
   */
  static Optional<SignedLogin> login(HttpRequest head, long nowMs) {
    return isFor(head) ? SignedLogin.of(head, nowMs) : Optional.empty();
  }

  CompletionStage<Answer> send(Request request, ByteBuffer body) {
    request.query().refuseOthers(PARAMETERS, "");
    SentMessage message = SentMessage.read(request.name("topic"), body);
    HttpCaller caller = request.caller();
    return caller
        .services()
        .sending()
        .send(
            message.request(
                caller.identity(), caller.remoteAddress(), node.context().time().nowMs()))
        .thenApply(receipt -> answers.sent(message, receipt));
  }

  /**
   * Returns messages to a consumer, or half messages to their producer.
   */
  CompletionStage<Answer> receive(Request request, ByteBuffer body) {
    Query query = request.query();
    query.refuseOthers(PARAMETERS, "");
    int most = (int) query.number("numOfMessages", 1, 1, Receiving.MOST_MESSAGES);
    Duration wait = Duration.ofSeconds(query.number("waitseconds", 0, 0, Receiving.MOST_WAIT_S));
    String kind = query.one("trans").orElse("");
    return switch (kind) {
      case "", "order" ->
          receiving.receive(
              request, answers, caller -> pop(request, caller, most, wait, !kind.isEmpty()));
      case "pop" -> half(request, most, wait);
      default -> throw unknown(kind);
    };
  }

  private static HttpProblemException unknown(String kind) {
    return HttpProblemException.invalid(
        "'trans' is '" + kind + "', which is not supported",
        "Consumers send order, or leave it out; producers send pop, commit or rollback.");
  }

  private static PopRequest pop(
      Request request, HttpCaller caller, int most, Duration wait, boolean ordered) {
    String topic = request.name("topic");
    return new PopRequest(
        caller,
        group(request),
        topic,
        PopRequest.ANY_QUEUE,
        QueueStride.ALL,
        most,
        LEASE.toMillis(),
        wait.toMillis(),
        false,
        Receiving.filter(topic, request.query().one("tag"), Optional.empty()),
        ordered,
        "");
  }

  private static String group(Request request) {
    return request
        .query()
        .one("consumer")
        .filter(name -> !name.isEmpty())
        .orElseThrow(() -> HttpProblemException.missing("consumer"));
  }

  private CompletionStage<Answer> half(Request request, int most, Duration wait) {
    HttpCaller caller = request.caller();
    BrokerServices services = caller.services();
    String topic = request.name("topic");
    // Otherwise an unauthorized caller would poll forever, because transactions that it may not
    // decide are filtered out.
    services.authority().require(new Need(Resource.topic(topic), Action.PUB));
    HalfMessages.Wish wish =
        new HalfMessages.Wish(services.operations().transactionDesk().pullChecks(), topic, most);
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    receiving.await(answer, answers);
    var _ =
        halfMessages
            .await(wish, wait, () -> caller.isOpen() && !answer.isDone())
            .thenApply(found -> answers.half(found, services.identity().name()))
            .whenComplete((given, failure) -> {
              if (given != null) {
                answer.complete(given);
              } else {
                answer.completeExceptionally(
                    failure == null ? new IllegalStateException("no answer") : failure);
              }
            });
    return answer;
  }

  /** Acknowledges messages, or decides half messages. */
  CompletionStage<Answer> settle(Request request, ByteBuffer body) {
    request.query().refuseOthers(PARAMETERS, "");
    List<String> named = ReceiptFault.receipts(body);
    String kind = request.query().one("trans").orElse("");
    CompletionStage<List<ReceiptFault>> faults =
        switch (kind) {
          case "" ->
              receipts
                  .acknowledge(request.caller(), group(request), named)
                  .thenApply(outcomes -> ReceiptFault.of(named, outcomes));
          case "commit" -> decide(request, Decision.COMMIT, named);
          case "rollback" -> decide(request, Decision.ROLLBACK, named);
          default -> throw unknown(kind);
        };
    return faults.thenApply(answers::settled);
  }

  private static CompletionStage<List<ReceiptFault>> decide(
      Request request, Decision decision, List<String> handles) {
    HttpCaller caller = request.caller();
    return new HalfDecisions(
            caller.services().sending().transactions(), request.name("topic"), caller.identity())
        .take(decision, handles);
  }
}
