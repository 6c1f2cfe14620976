package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.admin.TopicAdminHandler;
import io.escrowmq.protocol.remoting.request.QueueIdConverter;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.request.WireEnum;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.protocol.positions.StoreIdentity;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;

/** Handles requests for consumer offsets and queue bounds, and message lookups. Blocking. */
final class OffsetRequestHandler {

  private final BrokerServices services;
  private final Routes routes;

  OffsetRequestHandler(BrokerServices services, Routes routes) {
    this.services = services;
    this.routes = routes;
  }

  CompletionStage<RemotingResponse> handle(RequestFields request, RemotingConnection from) {
    return switch (request.code()) {
      case RequestCodes.QUERY_CONSUMER_OFFSET -> committed(request, from);
      case RequestCodes.UPDATE_CONSUMER_OFFSET -> commit(request, from);
      case RequestCodes.VIEW_MESSAGE_BY_ID ->
          from.runConcurrently(() -> view(request.longNumber("offset")));
      case RequestCodes.QUERY_MESSAGE -> from.runConcurrently(() -> query(request));
      case RequestCodes.EXCHANGE_CHECKPOINT -> from.runConcurrently(() -> checkpoint(request));
      case RequestCodes.GET_DELIVERY_HORIZON -> from.runConcurrently(() -> horizon(request));
      case RequestCodes.GET_STORE_IDENTITY -> from.runConcurrently(this::identity);
      default -> from.runConcurrently(() -> handleQueueQuery(request, from));
    };
  }

  private static QueueId queue(RequestFields request) {
    return QueueIdConverter.of(request.text("topic"), request.number("queueId"));
  }

  /**
   * Returns the group's committed offset. If the member is taking the queue over in a rebalance,
   * the response waits until the previous owner has committed its last offset. Other requests on
   * the connection are not delayed by this wait.
   */
  private CompletionStage<RemotingResponse> committed(
      RequestFields request, RemotingConnection from) {
    String group = request.text("consumerGroup");
    QueueId queue = queue(request);
    boolean zero = request.flag("setZeroIfNotFound", true);
    return from.runOrdered(
            () -> services.consuming().handover().turn(group, from.clientId(), queue))
        .thenCompose(turn -> turn)
        .thenCompose(_ -> from.runConcurrently(() -> storedOffset(request, from, zero)));
  }

  private RemotingResponse storedOffset(
      RequestFields request, RemotingConnection from, boolean zeroIfNotFound) {
    String group = request.text("consumerGroup");
    QueueId queue = queue(request);
    OptionalLong offset = services.offsets().committed(group, queue, zeroIfNotFound);
    return offset.isPresent()
        ? from.positions().onLookup(services, request, queue, offset.getAsLong())
        : RemotingResponse.error(
            ResponseCodes.QUERY_NOT_FOUND,
            "the group %s has no offset for queue %s of %s yet"
                .formatted(group, queue.queue(), queue.topic()));
  }

  private CompletionStage<RemotingResponse> commit(RequestFields request, RemotingConnection from) {
    String group = request.text("consumerGroup");
    QueueId queue = queue(request);
    long offset = request.longNumber("commitOffset");
    CompletionStage<RemotingResponse> stored =
        from.commitOrder()
            .run(
                group,
                queue,
                () -> {
                  requireValid(request, from, offset);
                  // The official consumers commit one-way. A client that awaits the response
                  // sets the offset on purpose, unless it declares itself a member.
                  if (request.oneWay()) {
                    services.offsets().commit(group, queue, offset, from.clientId());
                  } else if (request.flag("fromMember", false)) {
                    services.offsets().commitProgress(group, queue, offset);
                  } else {
                    services.offsets().commit(group, queue, offset);
                  }
                  return RemotingResponse.success();
                });
    // A later unlock or sign-off of the client must wait for this commit.
    return from.runOrdered(() -> {
      RemotingResponse response = stored.toCompletableFuture().join();
      services.consuming().handover().committed(group, from.clientId(), queue);
      return response;
    });
  }

  private void requireValid(RequestFields request, RemotingConnection from, long offset) {
    QueueId queue = queue(request);
    if (from.positions().correction(services, request, from, queue, offset).isPresent()) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the offset %s of %s is not part of this store's history, as after a restore"
              .formatted(offset, queue),
          "Pull again: the response has the offset at which to continue.");
    }
  }

  private RemotingResponse identity() {
    StoreIdentity identity = services.offsets().positions().identity();
    return RemotingResponse.success(
        Map.of(
            "clusterId",
            identity.clusterId(),
            "shardId",
            identity.shardId(),
            ConnectionPositions.FIELD,
            identity.incarnation()));
  }

  private RemotingResponse handleQueueQuery(RequestFields request, RemotingConnection from) {
    QueueId queue = queue(request);
    OffsetServices offsets = services.offsets();
    LongFunction<RemotingResponse> found =
        offset -> from.positions().onLookup(services, request, queue, offset);
    return switch (request.code()) {
      case RequestCodes.SEARCH_OFFSET_BY_TIMESTAMP -> {
        boolean upper = WireEnum.BOUNDARY_TYPE.read(request, "LOWER").equals("UPPER");
        yield found.apply(offsets.offsetAt(queue, request.longNumber("timestamp"), upper));
      }
      case RequestCodes.GET_MAX_OFFSET -> found.apply(offsets.bounds(queue).max());
      case RequestCodes.GET_MIN_OFFSET -> found.apply(offsets.bounds(queue).min());
      default -> {
        long oldest = offsets.bounds(queue).min();
        yield number("timestamp", TopicAdminHandler.storedAtMs(services, queue, oldest).orElse(-1));
      }
    };
  }

  private RemotingResponse horizon(RequestFields request) {
    Set<String> topics = Set.copyOf(List.of(request.text("topic").split(",", -1)));
    long ageMs =
        services.offsets().oldestDeliverableAge(request.text("consumerGroup"), topics).toMillis();
    return RemotingResponse.success(
        Map.of(
            "ageMs",
            Long.toString(ageMs),
            "shards",
            Integer.toString(routes.shardCount()),
            "allSteps",
            Boolean.toString(topics.contains(SagaDesk.TOPIC))));
  }

  private RemotingResponse checkpoint(RequestFields request) {
    String action = request.textOr("action", "POLL");
    CheckpointResponse response =
        services
            .offsets()
            .checkpoint(
                new CheckpointRequest(
                    request.text("consumerGroup"),
                    Set.copyOf(List.of(request.text("topic").split(",", -1))),
                    request.textOr("brokerName", ""),
                    request.textOr("tenant", ""),
                    request.textOr("database", ""),
                    request.text("member"),
                    Arrays.stream(CheckpointRequest.Action.values())
                        .filter(it -> it.name().equals(action))
                        .findFirst()
                        .orElseThrow(() ->
                            new BrokerException(
                                ErrorCode.INVALID_PARAMETER,
                                "the checkpoint request has an unknown action",
                                "Use one of " + List.of(CheckpointRequest.Action.values()) + ".")),
                    new InboxCheckpoint(
                        request.longOr("epoch", 0),
                        request.longOr("sequence", 0),
                        request.longOr("checkpointId", 0),
                        request.textOr("positions", "")),
                    request.flag("inboxCleaned", false),
                    request.longOr("lastProcessedMs", 0),
                    request.textOr("application", ""),
                    request.longOr("rebuildId", CheckpointRequest.NO_REBUILDS),
                    request.flag("sharesInbox", false)));
    Map<String, String> fields = new HashMap<>();
    fields.put("status", response.status().name());
    fields.put("epoch", Long.toString(response.epoch()));
    fields.put("returnedAtMs", Long.toString(response.returnedAtMs()));
    if (response.rebuildId() > 0) {
      fields.put("rebuildId", Long.toString(response.rebuildId()));
    }
    response
        .next()
        .ifPresent(next -> {
          fields.put("sequence", Long.toString(next.sequence()));
          fields.put("checkpointId", Long.toString(next.id()));
          fields.put("positions", next.positions());
        });
    return RemotingResponse.success(fields);
  }

  private static RemotingResponse number(String name, long value) {
    return RemotingResponse.success(Map.of(name, Long.toString(value)));
  }

  /**
   * Returns the message at a store position. The lookup includes half messages that are parked
   * (undecided and no longer checked back), because admin tools view such a message before they
   * resume its check-backs.
   */
  private RemotingResponse view(long position) {
    return services
        .offsets()
        .at(position)
        .or(() -> services.sending().transactions().parked(position))
        .map(found -> messages(List.of(found), Map.of()))
        .orElseGet(() ->
            RemotingResponse.error(
                ResponseCodes.SYSTEM_ERROR,
                "can not find message by the offset, %s: it never existed,".formatted(position)
                    + " is not visible, or has passed its retention"));
  }

  private RemotingResponse query(RequestFields request) {
    List<Message> found = new MessageSearch(services, request).find();
    if (found.isEmpty()) {
      return RemotingResponse.error(
          ResponseCodes.QUERY_NOT_FOUND,
          ("can not find message, maybe time range not correct: no visible message of %s has"
                  + " this key, id or tag in the requested time range")
              .formatted(request.text("topic")));
    }
    Message newest = found.getFirst();
    return messages(
        found,
        Map.of(
            "indexLastUpdateTimestamp",
            Long.toString(newest.storeTimeMs()),
            "indexLastUpdatePhyoffset",
            Long.toString(newest.position())));
  }

  private static RemotingResponse messages(List<Message> messages, Map<String, String> fields) {
    return new RemotingResponse(
        ResponseCodes.SUCCESS,
        null,
        fields,
        messages.stream().map(Message::bytes).toList(),
        RemotingResponse::noRelease);
  }
}
