package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.StreamingCalls.Waiter;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.GetOffsetRequest;
import io.escrowmq.protocol.grpc.v2.GetOffsetResponse;
import io.escrowmq.protocol.grpc.v2.MessageQueue;
import io.escrowmq.protocol.grpc.v2.PullMessageRequest;
import io.escrowmq.protocol.grpc.v2.PullMessageResponse;
import io.escrowmq.protocol.grpc.v2.QueryOffsetRequest;
import io.escrowmq.protocol.grpc.v2.QueryOffsetResponse;
import io.escrowmq.protocol.grpc.v2.Status;
import io.escrowmq.protocol.grpc.v2.UpdateOffsetRequest;
import io.escrowmq.protocol.grpc.v2.UpdateOffsetResponse;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** The calls of pull consumers, which read queues and manage their own offsets. Blocks. */
final class PullCalls {

  private static final long MAX_WAIT_MS = Duration.ofMinutes(1).toMillis();

  private PullCalls() {}

  private static QueueId queue(MessageQueue queue) {
    if (queue.getId() < 0) {
      throw new CallException(
          Code.BAD_REQUEST, "the call has an invalid queue id: " + queue.getId());
    }
    return new QueueId(ResourceNames.topic(queue.getTopic()), queue.getId());
  }

  static void pull(PullMessageRequest call, GrpcCaller from, Waiter<PullMessageResponse> waiter) {
    QueueId queue = queue(call.getMessageQueue());
    long waitMs = Math.min(ProtobufTimes.ms(call.getLongPollingTimeout()), waiter.maxWaitMs());
    PullRequest request =
        new PullRequest(
            from.asConsumer(waiter),
            from.clientId(),
            ResourceNames.group(call.getGroup()),
            queue,
            call.getOffset(),
            call.getBatchSize(),
            Integer.MAX_VALUE,
            OptionalLong.empty(),
            Math.clamp(waitMs, 0, MAX_WAIT_MS),
            Optional.of(TelemetryCalls.subscription(queue.topic(), call.getFilterExpression(), 0)),
            0);
    from.memory().requireRoomToRespond();
    var _ =
        from.services()
            .consuming()
            .pull(request)
            .whenComplete((answer, failure) -> {
              if (answer == null) {
                waiter.refuse(failure);
              } else if (!waiter.respond(responseStream(answer, from.memory()))) {
                answer.close();
              }
            });
  }

  static UpdateOffsetResponse update(UpdateOffsetRequest call, GrpcCaller from) {
    if (call.getOffset() < 0) {
      throw new CallException(
          Code.ILLEGAL_OFFSET, "the offset must not be negative: " + call.getOffset());
    }
    from.services()
        .offsets()
        .commit(
            ResourceNames.group(call.getGroup()), queue(call.getMessageQueue()), call.getOffset());
    return UpdateOffsetResponse.newBuilder().setStatus(GrpcStatuses.OK).build();
  }

  static GetOffsetResponse committed(GetOffsetRequest call, GrpcCaller from) {
    String group = ResourceNames.group(call.getGroup());
    QueueId queue = queue(call.getMessageQueue());
    long offset =
        from.services()
            .offsets()
            .committed(group, queue, false)
            .orElseThrow(() ->
                new CallException(
                    Code.OFFSET_NOT_FOUND, "group " + group + " has no offset in " + queue));
    return GetOffsetResponse.newBuilder().setStatus(GrpcStatuses.OK).setOffset(offset).build();
  }

  static QueryOffsetResponse offset(QueryOffsetRequest call, GrpcCaller from) {
    OffsetServices offsets = from.services().offsets();
    QueueId queue = queue(call.getMessageQueue());
    long offset =
        switch (call.getQueryOffsetPolicy()) {
          case BEGINNING -> offsets.bounds(queue).min();
          case END -> offsets.bounds(queue).max();
          case TIMESTAMP -> offsets.offsetAt(queue, ProtobufTimes.ms(call.getTimestamp()), false);
          case UNRECOGNIZED ->
              throw new CallException(Code.BAD_REQUEST, "the call has no valid offset policy");
        };
    return QueryOffsetResponse.newBuilder().setStatus(GrpcStatuses.OK).setOffset(offset).build();
  }

  private static MessageResponseStream<PullMessageResponse> responseStream(
      PullAnswer found, CallMemoryTracker memory) {
    return new MessageResponseStream<>(
        PullMessageResponse.newBuilder().setStatus(status(found)).build(),
        found.messages(),
        message ->
            PullMessageResponse.newBuilder()
                .setMessage(GrpcMessageEncoder.of(message, memory))
                .build(),
        PullMessageResponse.newBuilder().setNextOffset(found.nextOffset()).build(),
        found::close);
  }

  private static Status status(PullAnswer found) {
    return switch (found.status()) {
      case FOUND, NONE_MATCHED -> GrpcStatuses.OK;
      case NOTHING_NEW -> GrpcStatuses.status(Code.MESSAGE_NOT_FOUND, "there is no new message");
      case OFFSET_MOVED ->
          GrpcStatuses.status(
              Code.ILLEGAL_OFFSET,
              ("the offset is outside the queue, whose offsets range from %s to %s; continue"
                      + " at the next offset in the response")
                  .formatted(found.bounds().min(), found.bounds().max()));
    };
  }
}
