package io.escrowmq.protocol.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.http.Problems.Problem;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Producers that send messages. */
final class Sending {

  /** Producers that say no other name of a group. */
  static final String GROUP = "EMQ_HTTP";

  private static final int MOST = 1_000;
  private static final int CREATED = 201;
  private static final int MULTI_STATUS = 207;

  private final HttpNode node;

  Sending(HttpNode node) {
    this.node = node;
  }

  /**
   * A message that was accepted.
   *
   * @param offset absent while it waits for its time
   * @param repeated true if it had been stored before, else absent
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Sent(
      String topic,
      int queue,
      @Nullable Long offset,
      String uniqueId,
      @Nullable Boolean repeated) {}

  /** A body that is the message, described by parameters. */
  CompletionStage<Answer> one(Request request, ByteBuffer body) {
    Described message = Described.by(request.query(), body, node.context().time().nowMs());
    return send(message, request, 0).thenApply(sent -> Answer.json(CREATED, sent));
  }

  /** JSON: a message, or several, each of them on its own. */
  CompletionStage<Answer> some(Request request, ByteBuffer body) {
    Object value = Json.read(body);
    if (!(value instanceof List<?> batch)) {
      return send(described(value), request, 0).thenApply(sent -> Answer.json(CREATED, sent));
    }
    if (batch.isEmpty() || batch.size() > MOST) {
      throw HttpProblemException.invalid(
          "The request has " + batch.size() + " messages, and has to have 1 to " + MOST,
          "Send them with several requests.");
    }
    // All are read before the first is sent: who cannot say what he wants has sent nothing.
    List<Described> messages = new ArrayList<>();
    batch.forEach(one -> messages.add(described(one)));
    List<CompletableFuture<Object>> results = new ArrayList<>();
    for (Described message : messages) {
      results.add(result(message, request, results.size()));
    }
    return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
        .thenApply(_ -> several(results.stream().map(CompletableFuture::join).toList()));
  }

  private Described described(@Nullable Object value) {
    JsonObject members = Json.object(value);
    Described message = Described.by(members, node.context().time().nowMs());
    members.rejectUnknownMembers();
    return message;
  }

  /** What became of one of several: {@link Sent}, or why it was not. */
  private CompletableFuture<Object> result(Described message, Request request, int number) {
    return send(message, request, number)
        .<Object>thenApply(sent -> sent)
        .exceptionally(Problems::of)
        .toCompletableFuture();
  }

  /** Programs that look at the status only must not take a loss for a success. */
  private static Answer several(List<Object> results) {
    List<Problem> problems =
        results.stream().filter(Problem.class::isInstance).map(Problem.class::cast).toList();
    if (problems.isEmpty()) {
      return Answer.json(CREATED, results);
    }
    int status = problems.size() == results.size() ? problems.getFirst().status() : MULTI_STATUS;
    return Answer.json(status, results);
  }

  /**
   * Sends a message.
   *
   * @param number of the message in the request: a key of the request is one for each
   */
  private CompletionStage<Sent> send(Described described, Request request, int number) {
    HttpCaller caller = request.caller();
    PlainMessage message = described.message();
    try {
      SendServices sending = caller.services().sending();
      SendRequest wanted =
          message.request(
              described.group(),
              caller.identity(),
              caller.remoteAddress(),
              node.context().time().nowMs());
      return request.key().isEmpty()
          ? sending.send(wanted).thenApply(receipt -> sent(message.topic(), receipt))
          : sending
              .sendOnce(wanted, request.key().get().numbered(number))
              .thenApply(once -> sent(message, once));
    } catch (RuntimeException e) {
      // One of several must not keep the others from being told of.
      return CompletableFuture.failedFuture(e);
    }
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
          throw new Refusal(
              422,
              "IDEMPOTENCY_KEY_REUSED",
              "Another message has this key, with the unique id "
                  + other.uniqueKey()
                  + "; this one was not stored",
              "Send a new message with a new key, and an earlier one exactly as before.");
      case SentOnce.Deleted _ ->
          throw new Refusal(
              409,
              "MESSAGE_DELETED",
              "A message with this key was stored, and has been deleted since. Nobody can tell"
                  + " whether it was the same; nothing was stored",
              "If you repeat a request, it was done. Send a new message with a new key.");
    };
  }
}
