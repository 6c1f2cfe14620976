package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.Fields;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles the requests of POP consumers. The client builds the receipt handle of each message from the response: the start offset of the queue, the pop time, the invisible time, the revive queue number (where this server puts the generation), and the queue and offset of the message.
 */
final class PopRequests {

  /**
   * The cap on the long-poll time. Official clients wait at most 30 s.
   */
  private static final long MAX_POLL_MS = 60_000;

  /**
   * A placeholder invisible time for peek and notification requests, which lease no messages.
   */
  private static final long LOOK_MS = 1;

  private static final int INIT_FROM_END = 1;

  /**
   * Every message comes from the topic itself, never from a separate retry topic.
   */
  private static final String NOT_A_RETRY = "0";

  private final BrokerServices services;
  private final Assignments assignments;

  PopRequests(BrokerServices services, Assignments assignments) {
    this.services = services;
    this.assignments = assignments;
  }

  /**
   * Whether a request with this code long-polls for messages, as a pull does. Shutdown must not wait for such a request, because it may only complete when the broker stops.
   */
  static boolean mayWait(int code) {
    return code == RequestCodes.POP_MESSAGE || code == RequestCodes.NOTIFICATION;
  }

  CompletionStage<Answer> answer(Fields ask, RemotingConnection from) {
    return switch (ask.code()) {
      case RequestCodes.POP_MESSAGE -> pop(ask, from);
      case RequestCodes.PEEK_MESSAGE -> {
        PopRequest look = request(ask, ask.number("maxMsgNums"), LOOK_MS, 0, false, from);
        yield from.beside(() -> popping().peek(look))
            .thenCompose(shown -> shown)
            .thenApply(PopRequests::shown);
      }
      case RequestCodes.NOTIFICATION -> {
        PopRequest look = request(ask, 1, LOOK_MS, ask.longNumber("pollTime"), true, from);
        yield from.beside(() -> popping().hasMessages(look))
            .thenCompose(waiting -> waiting)
            .thenApply(
                has -> Answer.success(Map.of("hasMsg", has.toString(), "pollingFull", "false")));
      }
      case RequestCodes.ACK_MESSAGE -> ack(ask.text("consumerGroup"), Deliveries.of(ask), from);
      case RequestCodes.BATCH_ACK_MESSAGE -> batchAck(Deliveries.byGroup(ask.body()), from);
      case RequestCodes.CHANGE_MESSAGE_INVISIBLETIME -> change(ask, from);
      case RequestCodes.POLLING_INFO ->
          from.beside(() -> {
            int waiting =
                popping()
                    .waiting(ask.text("consumerGroup"), ask.text("topic"), ask.number("queueId"));
            return Answer.success(Map.of("pollingNum", Integer.toString(waiting)));
          });
      case RequestCodes.QUERY_ASSIGNMENT -> from.beside(() -> assignments.of(ask.body()));
      case RequestCodes.SET_MESSAGE_REQUEST_MODE -> from.beside(() -> assignments.set(ask.body()));
      default -> from.beside(assignments::all);
    };
  }

  private PopServices popping() {
    return services.consuming().popping();
  }

  private CompletionStage<Answer> pop(Fields ask, RemotingConnection from) {
    PopRequest request =
        request(
            ask,
            ask.number("maxMsgNums"),
            ask.longNumber("invisibleTime"),
            ask.longNumber("pollTime"),
            ask.number("initMode") == INIT_FROM_END,
            from);
    return from.beside(() -> popping().pop(request))
        .thenCompose(waiting -> waiting)
        .thenApply(found -> answer(found, request.ordered()));
  }

  /**
   * Builds the pop request. The client's clock ({@code bornTime}) is ignored: otherwise every long poll of a client whose clock is behind would expire immediately.
   */
  private static PopRequest request(
      Fields ask,
      int maxMessages,
      long invisibleMs,
      long pollMs,
      boolean fromEnd,
      RemotingConnection from) {
    String topic = ask.text("topic");
    return new PopRequest(
        from,
        ask.text("consumerGroup"),
        topic,
        Math.max(PopRequest.ANY_QUEUE, ask.number("queueId")),
        QueueStride.ALL,
        maxMessages,
        invisibleMs,
        Math.clamp(pollMs, 0, MAX_POLL_MS),
        fromEnd,
        Optional.ofNullable(ask.textOrNull("exp"))
            .map(wanted ->
                new Subscription(topic, ask.textOr("expType", Subscription.TAG), wanted, 0)),
        ask.flag("order", false),
        ask.textOr("attemptId", ""));
  }

  private static Answer answer(PopAnswer found, boolean ordered) {
    return switch (found.status()) {
      case FOUND -> found(found, ordered);
      case NOTHING_NEW -> nothing(found, ResponseCodes.POLLING_TIMEOUT);
      case TOO_MANY_WAITING -> nothing(found, ResponseCodes.POLLING_FULL);
    };
  }

  private static Answer shown(PopAnswer found) {
    return found.status() == PopAnswer.Status.FOUND
        ? found(found, false)
        : nothing(found, ResponseCodes.PULL_NOT_FOUND);
  }

  /**
   * The client reads these fields regardless of the outcome.
   */
  private static Map<String, String> fields(PopLease lease, long rest) {
    Map<String, String> fields = HashMap.newHashMap(7);
    fields.put("popTime", Long.toString(lease.popTimeMs()));
    fields.put("invisibleTime", Long.toString(lease.invisibleMs()));
    fields.put("reviveQid", Integer.toString(lease.generation()));
    fields.put("restNum", Long.toString(rest));
    return fields;
  }

  private static Answer nothing(PopAnswer found, int code) {
    return new Answer(
        code, found.status().name(), fields(found.lease(), found.rest()), List.of(), found::close);
  }

  private static Answer found(PopAnswer found, boolean ordered) {
    Map<String, String> fields = fields(found.lease(), found.rest());
    Map<Integer, List<Message>> byQueue = new LinkedHashMap<>();
    List<ByteBuffer> body = new ArrayList<>(found.messages().size());
    for (Message message : found.messages()) {
      byQueue.computeIfAbsent(message.queue(), _ -> new ArrayList<>()).add(message);
      body.add(message.bytes());
    }
    StringBuilder starts = new StringBuilder();
    StringBuilder offsets = new StringBuilder();
    StringBuilder counts = new StringBuilder();
    byQueue.forEach((queue, messages) -> {
      entry(starts, queue.toString()).append(messages.getFirst().queueOffset());
      StringBuilder list = entry(offsets, queue.toString());
      for (int i = 0; i < messages.size(); i++) {
        list.append(i == 0 ? "" : ",").append(messages.get(i).queueOffset());
      }
      if (ordered) {
        messages.forEach(message ->
            entry(counts, "qo" + queue + "%" + message.queueOffset())
                .append(message.reconsumeTimes()));
      }
    });
    fields.put("startOffsetInfo", starts.toString());
    fields.put("msgOffsetInfo", offsets.toString());
    if (ordered) {
      fields.put("orderCountInfo", counts.toString());
    }
    return new Answer(ResponseCodes.SUCCESS, "FOUND", fields, body, found::close);
  }

  private static StringBuilder entry(StringBuilder to, String key) {
    return to.append(to.isEmpty() ? "" : ";")
        .append(NOT_A_RETRY)
        .append(' ')
        .append(key)
        .append(' ');
  }

  private CompletionStage<Answer> ack(String group, Delivery message, RemotingConnection from) {
    return from.beside(() -> popping().ack(group, List.of(message)))
        .thenCompose(done -> done)
        .thenApply(outcomes -> told(message, outcomes.getFirst(), Map.of()));
  }

  private static Answer told(
      Delivery message, Delivery.Outcome outcome, Map<String, String> fields) {
    if (outcome == Delivery.Outcome.DONE) {
      return Answer.success(fields);
    }
    QueueId queue = message.queue();
    String why =
        outcome == Delivery.Outcome.STALE
            ? "is no longer leased to this consumer: its invisible time expired or was" + " changed. The message will be redelivered; raise the invisible time if" + " processing takes longer"
            : "was never delivered to this group; send the handle exactly as received with" + " the message";
    return new Answer(
        ResponseCodes.NO_MESSAGE,
        "message %s of queue %s of %s %s"
            .formatted(message.offset(), queue.queue(), queue.topic(), why),
        fields);
  }

  private CompletionStage<Answer> batchAck(
      Map<String, List<Delivery>> byGroup, RemotingConnection from) {
    if (byGroup.isEmpty()) {
      return CompletableFuture.completedFuture(
          Answer.refusal(ResponseCodes.NO_MESSAGE, "the request lists no messages"));
    }
    return from.beside(
            () -> {
              List<CompletableFuture<List<Delivery.Outcome>>> running = new ArrayList<>();
              byGroup.forEach((group, deliveries) ->
                  running.add(popping().ack(group, deliveries).toCompletableFuture()));
              return running;
            })
        .thenCompose(running ->
            CompletableFuture.allOf(running.toArray(CompletableFuture[]::new))
                .thenApply(_ -> batchAnswer(running)));
  }

  private static Answer batchAnswer(List<CompletableFuture<List<Delivery.Outcome>>> done) {
    long refused =
        done.stream()
            .flatMap(outcomes -> outcomes.join().stream())
            .filter(outcome -> outcome != Delivery.Outcome.DONE)
            .count();
    String remark = refused == 0 ? null : refused + " messages are no longer leased to this consumer";
    return new Answer(ResponseCodes.SUCCESS, remark, Map.of());
  }

  private CompletionStage<Answer> change(Fields ask, RemotingConnection from) {
    String group = ask.text("consumerGroup");
    Delivery message = Deliveries.of(ask);
    long invisibleMs = ask.longNumber("invisibleTime");
    return from.beside(() -> popping().changeInvisible(group, message, invisibleMs))
        .thenCompose(done -> done)
        .thenApply(changed -> told(message, changed.outcome(), fields(changed.lease(), 0)));
  }
}
