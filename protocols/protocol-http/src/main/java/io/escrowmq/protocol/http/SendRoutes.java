package io.escrowmq.protocol.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.MessageJsonNormalizer;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.http.ProblemResponses.Problem;
import io.escrowmq.protocol.http.content.MetadataHeaders;
import io.escrowmq.protocol.http.content.StructuredEvent;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.SendCall;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The routes with which producers send messages. */
final class SendRoutes {

  /** The producer group that is used if a request names no group. */
  static final String DEFAULT_GROUP = "EMQ_HTTP";

  private static final int MAX_MESSAGES = 1_000;
  private static final int CREATED = 201;
  private static final int FAILED_DEPENDENCY = 424;
  private static final Problem NOT_SENT =
      new Problem(
          FAILED_DEPENDENCY,
          "NOT_SENT",
          "This message was not stored, because another message of the request is refused",
          "Correct or remove that message, and repeat the request.");

  private final HttpListenerContext node;

  SendRoutes(HttpListenerContext node) {
    this.node = node;
  }

  /**
   * An accepted message.
   *
   * @param offset absent for a delayed message
   * @param repeated true if the message had been stored before; otherwise absent
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Sent(
      String topic,
      int queue,
      @Nullable Long offset,
      String uniqueId,
      @Nullable Boolean repeated) {}

  /**
   * Sends the request body as a message, with its attributes in query parameters. A batch of
   * CloudEvents becomes one message for each event.
   */
  CompletionStage<RouteResponse> sendRaw(RoutedRequest request, ByteBuffer body) {
    SendRequestBody message =
        SendRequestBody.parse(request.queryParameters(), body, node.context().time().nowMs());
    MetadataHeaders metadata = new MetadataHeaders(request.headers());
    if (!StructuredEvent.isDeclaredBy(metadata.contentType())) {
      return sendOne(message.map(metadata::applyToRaw), request);
    }
    List<SendRequestBody> events =
        StructuredEvent.parse(body, metadata.contentType(), MAX_MESSAGES).stream()
            .map(event -> message.map(it -> metadata.applyToEvent(it, event)))
            .toList();
    if (events.size() > MAX_MESSAGES) {
      throw wrongCount("more than " + MAX_MESSAGES);
    }
    return StructuredEvent.isBatch(metadata.contentType())
        ? sendAll(events, request)
        : sendOne(events.getFirst(), request);
  }

  /**
   * Sends one JSON message, or several given as a JSON array or as JSON Lines. All messages are
   * checked before the first is sent.
   */
  CompletionStage<RouteResponse> sendJson(RoutedRequest request, ByteBuffer body) {
    MetadataHeaders metadata = new MetadataHeaders(request.headers());
    if (StructuredEvent.isDeclaredBy(metadata.contentType())) {
      throw HttpProblemException.invalid(
          "The request has CloudEvents, but no parameter 'topic'",
          "Send the request to /api/v1/messages?topic=NAME.");
    }
    Object value =
        HttpJson.read(ByteBuffer.wrap(MessageJsonNormalizer.batch(body, metadata.contentType())));
    if (!(value instanceof List<?> batch)) {
      return sendOne(parse(value, metadata), request);
    }
    if (batch.isEmpty() || batch.size() > MAX_MESSAGES) {
      throw wrongCount(Integer.toString(batch.size()));
    }
    // All messages are parsed before the first is sent, so a malformed request sends nothing.
    List<SendRequestBody> messages = new ArrayList<>();
    batch.forEach(one -> messages.add(parse(one, metadata)));
    return sendAll(messages, request);
  }

  private static HttpProblemException wrongCount(String count) {
    return HttpProblemException.invalid(
        "The request has " + count + " messages, but must have 1 to " + MAX_MESSAGES,
        "Split a larger number of messages into several requests.");
  }

  private CompletionStage<RouteResponse> sendOne(SendRequestBody message, RoutedRequest request) {
    return node.router()
        .send(request.caller(), List.of(callOf(message, request, 0)))
        .getFirst()
        .thenApply(once -> RouteResponse.json(CREATED, sent(message.message(), request, once)));
  }

  private CompletionStage<RouteResponse> sendAll(
      List<SendRequestBody> messages, RoutedRequest request) {
    List<SendCall> calls = new ArrayList<>();
    List<Object> refusals = new ArrayList<>(Collections.nCopies(messages.size(), NOT_SENT));
    for (int number = 0; number < messages.size(); number++) {
      try {
        SendCall call = callOf(messages.get(number), request, number);
        node.router().check(request.caller(), call);
        calls.add(call);
      } catch (BrokerException e) {
        refusals.set(number, ProblemResponses.of(e));
      }
    }
    if (calls.size() < messages.size()) {
      return CompletableFuture.completedStage(batchResponse(refusals));
    }
    List<CompletableFuture<Object>> results = new ArrayList<>();
    for (CompletableFuture<SentOnce> send : node.router().send(request.caller(), calls)) {
      PlainMessage message = messages.get(results.size()).message();
      results.add(
          send.<Object>thenApply(once -> sent(message, request, once))
              .exceptionally(ProblemResponses::of));
    }
    return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
        .thenApply(_ -> batchResponse(results.stream().map(CompletableFuture::join).toList()));
  }

  private SendRequestBody parse(@Nullable Object value, MetadataHeaders metadata) {
    JsonObject fields = HttpJson.object(value);
    SendRequestBody message = SendRequestBody.parse(fields, node.context().time().nowMs());
    fields.rejectUnknownMembers();
    return message.map(metadata::applyToJsonMessage);
  }

  /**
   * Builds the response to an array of messages. Any failure gives an error status, because most
   * clients take every 2xx status for success.
   */
  private static RouteResponse batchResponse(List<Object> results) {
    int status =
        results.stream()
            .filter(it -> it instanceof Problem && !it.equals(NOT_SENT))
            .mapToInt(it -> ((Problem) it).status())
            .findFirst()
            .orElse(CREATED);
    return RouteResponse.json(status, results);
  }

  /**
   * Returns the call that stores a message.
   *
   * @param number the index of the message in the request, from which the message's own idempotency
   *     key is derived
   */
  private SendCall callOf(SendRequestBody body, RoutedRequest request, int number) {
    HttpCaller caller = request.caller();
    return new SendCall(
        body.message()
            .request(
                body.group(),
                caller.identity(),
                caller.remoteAddress(),
                node.context().time().nowMs()),
        request.key().map(key -> key.numbered(number)));
  }

  private static Sent sent(PlainMessage message, RoutedRequest request, SentOnce once) {
    return request.key().isEmpty()
        ? sent(message.topic(), once.receiptOrRefusal())
        : sent(message, once);
  }

  private static Sent sent(String topic, SendReceipt receipt) {
    boolean visible = receipt.recallHandle().isEmpty();
    return new Sent(
        topic, receipt.queue(), visible ? receipt.queueOffset() : null, receipt.uniqueKey(), null);
  }

  private static Sent sent(PlainMessage message, SentOnce once) {
    return switch (once) {
      case SentOnce.Stored(SendReceipt receipt, boolean repeated) ->
          new Sent(
              message.topic(),
              receipt.queue(),
              message.deliverAtMs() > 0 ? null : receipt.queueOffset(),
              receipt.uniqueKey(),
              repeated ? true : null);
      case SentOnce.OtherMessage other ->
          throw new HttpRequestException(
              422,
              "IDEMPOTENCY_KEY_REUSED",
              "This key was already used for a different message, with the unique id "
                  + other.uniqueKey()
                  + "; this message was not stored",
              "Use a new key for a new message. To retry an earlier message, send it"
                  + " exactly as before.");
      case SentOnce.Deleted _ ->
          throw new HttpRequestException(
              409,
              "MESSAGE_DELETED",
              "A message with this key was stored and has since been deleted, so it cannot"
                  + " be compared with this one; nothing was stored",
              "If this is a retry, the original request succeeded. Send a new message with"
                  + " a new key.");
    };
  }
}
