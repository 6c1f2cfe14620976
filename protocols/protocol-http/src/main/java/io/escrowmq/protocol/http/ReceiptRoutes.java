package io.escrowmq.protocol.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.routing.ShardResults;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.http.routing.BrokerRouter;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.SettleCall;
import io.escrowmq.protocol.http.shard.ShardOperations;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.Delivery.Outcome;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices.CommittedRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The routes with which consumers acknowledge, retry, extend or dead-letter leased messages. */
final class ReceiptRoutes {

  private static final int MAX_RECEIPTS = 1_000;
  private static final long NO_DELAY_STATED = -1;
  private static final int OK = 200;
  private static final int MULTI_STATUS = 207;
  private static final int CONFLICT = 409;

  /**
   * The result of a request.
   *
   * @param status the HTTP status; like {@code code}, {@code detail} and {@code hint}, absent if
   *     the action succeeded for every receipt
   * @param outcomes one for each receipt, in request order
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Outcomes(
      @Nullable Integer status,
      @Nullable String code,
      @Nullable String detail,
      @Nullable String hint,
      List<Outcome> outcomes) {}

  private final BrokerRouter router;

  ReceiptRoutes(BrokerRouter router) {
    this.router = router;
  }

  CompletionStage<RouteResponse> acknowledge(RoutedRequest request, ByteBuffer body) {
    return settle(request, HttpJson.readObject(body), SettleCall.Kind.ACK, 0, "");
  }

  /**
   * Acknowledges messages for a client that does not use JSON, and returns one outcome per receipt.
   */
  CompletionStage<List<Outcome>> acknowledge(
      HttpCaller caller, String group, List<String> receipts) {
    return settle(
        caller,
        parse(receipts),
        (deliveries, rows) -> new SettleCall(SettleCall.Kind.ACK, group, deliveries, 0, "", rows));
  }

  /** Extends the leases to the given time from now; the receipts stay valid. */
  CompletionStage<RouteResponse> extend(RoutedRequest request, ByteBuffer body) {
    JsonObject fields = HttpJson.readObject(body);
    long leaseMs =
        fields.number("leaseMs", ReceiveRoutes.DEFAULT_LEASE_MS, 1, ReceiveRoutes.MAX_LEASE_MS);
    return settle(request, fields, SettleCall.Kind.EXTEND, leaseMs, "");
  }

  /** Returns the messages to the group for another attempt. */
  CompletionStage<RouteResponse> retry(RoutedRequest request, ByteBuffer body) {
    JsonObject fields = HttpJson.readObject(body);
    long statedMs = fields.number("delayMs", NO_DELAY_STATED, 0, ReceiveRoutes.MAX_LEASE_MS);
    // The broker takes 0 for the group's backoff.
    long delayMs = statedMs == NO_DELAY_STATED ? 0 : Math.max(1, statedMs);
    return settle(request, fields, SettleCall.Kind.RETRY, delayMs, fields.textOr("error", ""));
  }

  /** Moves the messages to the group's dead-letter topic. */
  CompletionStage<RouteResponse> deadLetter(RoutedRequest request, ByteBuffer body) {
    JsonObject fields = HttpJson.readObject(body);
    return settle(request, fields, SettleCall.Kind.DEAD, 0, fields.textOr("error", ""));
  }

  private CompletionStage<RouteResponse> settle(
      RoutedRequest request, JsonObject fields, SettleCall.Kind kind, long timeMs, String error) {
    List<Optional<HttpReceipt>> receipts = parse(fields.texts("receipts"));
    fields.rejectUnknownMembers();
    return settle(
            request.caller(),
            receipts,
            (deliveries, rows) ->
                new SettleCall(
                    kind, request.pathVariable("group"), deliveries, timeMs, error, rows))
        .thenApply(ReceiptRoutes::answer);
  }

  /**
   * Calls the broker of each receipt, and returns one outcome for each receipt, including the
   * unparsable ones.
   */
  private CompletionStage<List<Outcome>> settle(
      HttpCaller caller,
      List<Optional<HttpReceipt>> receipts,
      BiFunction<List<Delivery>, List<CommittedRow>, SettleCall> call) {
    Map<String, CompletableFuture<Iterator<Outcome>>> byBroker = new HashMap<>();
    receipts.stream()
        .flatMap(Optional::stream)
        .collect(Collectors.groupingBy(HttpReceipt::broker))
        .forEach((broker, own) ->
            byBroker.put(
                broker,
                router
                    .callWhenServed(
                        router.brokers().indexOf(broker),
                        ShardOperations.SETTLE,
                        caller,
                        call.apply(
                            own.stream().map(HttpReceipt::delivery).toList(),
                            own.stream().flatMap(it -> it.row().stream()).toList()))
                    .thenApply(List::iterator)));
    return CompletableFuture.allOf(byBroker.values().toArray(CompletableFuture[]::new))
        .handle((_, failure) -> {
          if (failure != null) {
            RuntimeException cause = ShardResults.unwrap(failure);
            // The other brokers may have settled their messages.
            throw byBroker.size() > 1 && ShardResults.has(cause, ErrorCode.NOT_SERVING)
                ? ShardResults.outcomeUnknown(String.valueOf(cause.getMessage()))
                : cause;
          }
          return receipts.stream()
              .map(receipt ->
                  receipt
                      .map(it -> byBroker.get(it.broker()))
                      .map(it -> it.join().next())
                      .orElse(Outcome.UNKNOWN))
              .toList();
        });
  }

  private List<Optional<HttpReceipt>> parse(List<String> receipts) {
    if (receipts.isEmpty() || receipts.size() > MAX_RECEIPTS) {
      throw HttpProblemException.invalid(
          "The request has " + receipts.size() + " 'receipts', but must have 1 to " + MAX_RECEIPTS,
          "Send the receipts exactly as they were delivered with the messages.");
    }
    List<String> brokers = router.brokers();
    List<Optional<HttpReceipt>> parsed = new ArrayList<>();
    for (String text : receipts) {
      Optional<HttpReceipt> receipt = HttpReceipt.parse(text);
      if (receipt.isPresent() && !brokers.contains(receipt.get().broker())) {
        throw new HttpRequestException(
            421,
            "OTHER_BROKER",
            "The receipt "
                + text
                + " was issued by broker "
                + receipt.get().broker()
                + ", but this is broker "
                + String.join(", ", brokers)
                + "; the request was not processed",
            "Send the receipt to the broker that delivered the message.");
      }
      // An invalid receipt must not prevent the others from being acknowledged.
      parsed.add(receipt);
    }
    return parsed;
  }

  private static RouteResponse answer(List<Outcome> outcomes) {
    long done = outcomes.stream().filter(Outcome.DONE::equals).count();
    if (done == outcomes.size()) {
      return RouteResponse.json(OK, new Outcomes(null, null, null, null, outcomes));
    }
    int status = done == 0 ? CONFLICT : MULTI_STATUS;
    Outcomes answer =
        new Outcomes(
            status,
            "RECEIPT_NOT_VALID",
            done
                + " of "
                + outcomes.size()
                + " messages were leased to this consumer; the others are unchanged",
            "STALE: the lease has expired, and the message will be redelivered. UNKNOWN:"
                + " the group never received a message with this receipt.",
            outcomes);
    return done == 0
        ? RouteResponse.json(status, ProblemResponses.TYPE, answer, Map.of())
        : RouteResponse.json(status, answer);
  }
}
