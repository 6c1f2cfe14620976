package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.routes.QueueAssignmentHandler;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.RetryPolicy;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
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
 * Handles the requests of POP consumers. The client builds the receipt handle of each message from
 * fields of the response: the start offset of the queue, the pop time, the invisible time, the
 * revive queue number, and the queue and offset of the message. This server has no revive queues,
 * and sends the generation of the lease as the revive queue number.
 */
final class PopRequestHandler {

  /** The cap on the long-poll time. Official clients wait at most 30 s. */
  private static final long MAX_POLL_MS = 60_000;

  /** A placeholder invisible time for peek and notification requests, which lease no messages. */
  private static final long PEEK_INVISIBLE_MS = 1;

  /**
   * The flag in each offset entry of a pop response that says whether the messages come from a
   * retry topic. It is always 0, because every message comes from the topic itself and never from a
   * separate retry topic.
   */
  private static final String NOT_A_RETRY = "0";

  private final BrokerServices services;
  private final QueueAssignmentHandler queueAssignmentHandler;

  PopRequestHandler(BrokerServices services, QueueAssignmentHandler queueAssignmentHandler) {
    this.services = services;
    this.queueAssignmentHandler = queueAssignmentHandler;
  }

  /**
   * Whether a request with this code long-polls for messages, as a pull does. Shutdown must not
   * wait for such a request, because it may only complete when the broker stops.
   */
  static boolean isLongPoll(int code) {
    return code == RequestCodes.POP_MESSAGE || code == RequestCodes.NOTIFICATION;
  }

  CompletionStage<RemotingResponse> answer(RequestFields header, RemotingConnection from) {
    return switch (header.code()) {
      case RequestCodes.POP_MESSAGE -> pop(header, from);
      case RequestCodes.PEEK_MESSAGE -> {
        PopRequest peek = request(header, header.number("maxMsgNums"), PEEK_INVISIBLE_MS, 0, from);
        yield from.runConcurrently(() -> popServices().peek(peek))
            .thenCompose(shown -> shown)
            .thenApply(PopRequestHandler::peekResponse);
      }
      case RequestCodes.NOTIFICATION -> {
        PopRequest peek =
            request(header, 1, PEEK_INVISIBLE_MS, header.longNumber("pollTime"), from);
        yield from.runConcurrently(() -> popServices().hasMessages(peek))
            .thenCompose(waiting -> waiting)
            .thenApply(has ->
                RemotingResponse.success(Map.of("hasMsg", has.toString(), "pollingFull", "false")));
      }
      case RequestCodes.ACK_MESSAGE ->
          ack(header.text("consumerGroup"), PopHandleParser.of(header), from);
      case RequestCodes.BATCH_ACK_MESSAGE -> batchAck(PopHandleParser.byGroup(header.body()), from);
      case RequestCodes.CHANGE_MESSAGE_INVISIBLETIME -> changeInvisibleTime(header, from);
      case RequestCodes.POLLING_INFO ->
          from.runConcurrently(() -> {
            int waiting =
                popServices()
                    .waiting(
                        header.text("consumerGroup"),
                        header.text("topic"),
                        header.number("queueId"));
            return RemotingResponse.success(Map.of("pollingNum", Integer.toString(waiting)));
          });
      case RequestCodes.QUERY_ASSIGNMENT ->
          from.runConcurrently(() -> queueAssignmentHandler.queryAssignment(header.body()));
      case RequestCodes.SET_MESSAGE_REQUEST_MODE ->
          from.runConcurrently(() -> queueAssignmentHandler.setMode(header.body()));
      default -> from.runConcurrently(queueAssignmentHandler::listModes);
    };
  }

  private PopServices popServices() {
    return services.consuming().popping();
  }

  private CompletionStage<RemotingResponse> pop(RequestFields header, RemotingConnection from) {
    PopRequest request =
        request(
            header,
            header.number("maxMsgNums"),
            header.longNumber("invisibleTime"),
            header.longNumber("pollTime"),
            from);
    return from.runConcurrently(() -> popServices().pop(request))
        .thenCompose(waiting -> waiting)
        .thenApply(found -> answer(found, request));
  }

  /**
   * Builds the pop request. The client's clock ({@code bornTime}) is ignored: otherwise every long
   * poll of a client whose clock is behind would expire immediately.
   */
  private static PopRequest request(
      RequestFields header,
      int maxMessages,
      long invisibleMs,
      long pollMs,
      RemotingConnection from) {
    String topic = header.text("topic");
    return new PopRequest(
        from,
        header.text("consumerGroup"),
        topic,
        Math.max(PopRequest.ANY_QUEUE, header.number("queueId")),
        QueueStride.ALL,
        maxMessages,
        invisibleMs,
        Math.clamp(pollMs, 0, MAX_POLL_MS),
        Optional.ofNullable(header.textOrNull("exp"))
            .map(expression ->
                new Subscription(topic, header.textOr("expType", Subscription.TAG), expression, 0)),
        header.flag("order", false),
        header.textOr("attemptId", ""),
        PopRequest.Batching.PREFETCHED,
        ProgressReportHandler.readerOf(header));
  }

  private static RemotingResponse answer(PopAnswer found, PopRequest request) {
    Map<String, String> fields = fields(found.lease(), found.rest());
    if (request.reader().reports()) {
      fields.put(ProgressReportHandler.KEY_ORDER, "true");
      fields.put("alone", Boolean.toString(found.lease().alone()));
    }
    return switch (found.status()) {
      case FOUND -> foundResponse(found, fields, request.ordered());
      case NOTHING_NEW -> emptyResponse(found, fields, ResponseCodes.POLLING_TIMEOUT);
      case TOO_MANY_WAITING -> emptyResponse(found, fields, ResponseCodes.POLLING_FULL);
    };
  }

  private static RemotingResponse peekResponse(PopAnswer found) {
    return found.status() == PopAnswer.Status.FOUND
        ? foundResponse(found, fields(found.lease(), found.rest()), false)
        : emptyResponse(found, fields(found.lease(), found.rest()), ResponseCodes.PULL_NOT_FOUND);
  }

  /** Returns the response header fields, which the client reads regardless of the outcome. */
  private static Map<String, String> fields(PopLease lease, long rest) {
    Map<String, String> fields = HashMap.newHashMap(7);
    fields.put("popTime", Long.toString(lease.popTimeMs()));
    fields.put("invisibleTime", Long.toString(lease.invisibleMs()));
    fields.put("reviveQid", Integer.toString(lease.generation()));
    fields.put("restNum", Long.toString(rest));
    return fields;
  }

  private static RemotingResponse emptyResponse(
      PopAnswer found, Map<String, String> fields, int code) {
    return new RemotingResponse(code, found.status().name(), fields, List.of(), found::close);
  }

  private static RemotingResponse foundResponse(
      PopAnswer found, Map<String, String> fields, boolean ordered) {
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
    return new RemotingResponse(ResponseCodes.SUCCESS, "FOUND", fields, body, found::close);
  }

  private static StringBuilder entry(StringBuilder to, String key) {
    return to.append(to.isEmpty() ? "" : ";")
        .append(NOT_A_RETRY)
        .append(' ')
        .append(key)
        .append(' ');
  }

  private CompletionStage<RemotingResponse> ack(
      String group, Delivery message, RemotingConnection from) {
    return from.runConcurrently(() -> popServices().ack(group, List.of(message)))
        .thenCompose(done -> done)
        .thenApply(outcomes -> outcomeResponse(message, outcomes.getFirst(), Map.of()));
  }

  private static RemotingResponse outcomeResponse(
      Delivery message, Delivery.Outcome outcome, Map<String, String> fields) {
    if (outcome == Delivery.Outcome.DONE) {
      return RemotingResponse.success(fields);
    }
    QueueId queue = message.queue();
    String reason =
        outcome == Delivery.Outcome.STALE
            ? "is no longer leased to this consumer: its invisible time expired or was"
                + " changed. The message will be redelivered; raise the invisible time if"
                + " processing takes longer"
            : "was never delivered to this group; send the handle exactly as received with"
                + " the message";
    return new RemotingResponse(
        ResponseCodes.NO_MESSAGE,
        "message %s of queue %s of %s %s"
            .formatted(message.offset(), queue.queue(), queue.topic(), reason),
        fields);
  }

  private CompletionStage<RemotingResponse> batchAck(
      Map<String, List<Delivery>> byGroup, RemotingConnection from) {
    if (byGroup.isEmpty()) {
      return CompletableFuture.completedFuture(
          RemotingResponse.error(ResponseCodes.NO_MESSAGE, "the request lists no messages"));
    }
    return from.runConcurrently(
            () -> {
              List<CompletableFuture<List<Delivery.Outcome>>> running = new ArrayList<>();
              byGroup.forEach((group, deliveries) ->
                  running.add(popServices().ack(group, deliveries).toCompletableFuture()));
              return running;
            })
        .thenCompose(running ->
            CompletableFuture.allOf(running.toArray(CompletableFuture[]::new))
                .thenApply(_ -> batchAckResponse(running)));
  }

  private static RemotingResponse batchAckResponse(
      List<CompletableFuture<List<Delivery.Outcome>>> done) {
    long refused =
        done.stream()
            .flatMap(outcomes -> outcomes.join().stream())
            .filter(outcome -> outcome != Delivery.Outcome.DONE)
            .count();
    String remark =
        refused == 0 ? null : refused + " messages are no longer leased to this consumer";
    return new RemotingResponse(ResponseCodes.SUCCESS, remark, Map.of());
  }

  private CompletionStage<RemotingResponse> changeInvisibleTime(
      RequestFields header, RemotingConnection from) {
    String group = header.text("consumerGroup");
    Delivery message = PopHandleParser.of(header);
    long invisibleMs = header.longNumber("invisibleTime");
    boolean isDefault = header.flag("defaultDelay", false);
    ConsumerFailure failure =
        new ConsumerFailure(
            header.textOr("exceptionClass", ""), header.textOr("exceptionMessage", ""));
    return from.runConcurrently(() ->
            header.flag("suspend", false)
                ? popServices().leases().suspend(group, message, invisibleMs)
                : failure.equals(ConsumerFailure.UNKNOWN)
                    ? popServices().changeInvisible(group, message, invisibleMs)
                    : popServices()
                        .reportFailure(
                            group,
                            message,
                            isDefault && hasRetryDelays(group) ? 0 : invisibleMs,
                            failure))
        .thenCompose(done -> done)
        .thenApply(
            changed -> outcomeResponse(message, changed.outcome(), fields(changed.lease(), 0)));
  }

  private boolean hasRetryDelays(String group) {
    return services
        .operations()
        .groups()
        .find(group)
        .filter(it -> !it.retryPolicy().equals(RetryPolicy.LEVELS))
        .isPresent();
  }
}
