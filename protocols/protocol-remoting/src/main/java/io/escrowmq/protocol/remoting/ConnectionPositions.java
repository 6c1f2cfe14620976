package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.positions.ConsumerPosition;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Presents the offsets of one connection's pulls and commits to the broker, with their incarnation.
 * EscrowMQ's clients send the incarnation. For other clients it is known only if this connection
 * has looked the offset up. Thread-safe.
 */
final class ConnectionPositions {
  static final String FIELD = "incarnation";

  /** The value with which a client that has no incarnation requests one. */
  private static final String NONE = "-";

  /** The bit of {@code sysFlag} that marks the pulls of an official lite pull consumer. */
  private static final int LITE_PULL = 16;

  private static final int MAX_QUEUES = 10_000;

  /** The groups of one client share its connection, and a lookup by time names no group. */
  private static final int MAX_OFFSETS_PER_QUEUE = 16;

  private final Map<QueueId, List<Long>> lookedUp = new ConcurrentHashMap<>();

  /** Returns the response to an offset lookup, and remembers the offset. */
  RemotingResponse onLookup(
      BrokerServices services, RequestFields request, QueueId queue, long offset) {
    if (lookedUp.size() >= MAX_QUEUES) {
      lookedUp.clear();
    }
    lookedUp.merge(
        queue,
        List.of(offset),
        (known, added) ->
            Stream.concat(added.stream(), known.stream())
                .distinct()
                .limit(MAX_OFFSETS_PER_QUEUE)
                .toList());
    Map<String, String> fields = responseFields(services, request);
    fields.put("offset", Long.toString(offset));
    return RemotingResponse.success(fields);
  }

  /** Returns a mutable map, which has the current incarnation if the client has requested it. */
  static Map<String, String> responseFields(BrokerServices services, RequestFields request) {
    Map<String, String> fields = HashMap.newHashMap(5);
    if (!request.textOr(FIELD, "").isEmpty()) {
      fields.put(FIELD, services.offsets().positions().incarnation());
    }
    return fields;
  }

  /** Returns the offset to which the consumer must return, if any. Blocks. */
  OptionalLong correction(
      BrokerServices services,
      RequestFields request,
      RemotingConnection from,
      QueueId queue,
      long offset) {
    String reader = from.clientId().isEmpty() ? from.id() : from.clientId();
    return incarnationOf(services, request, queue, offset)
        .map(it ->
            new ConsumerPosition(
                reader,
                request.text("consumerGroup"),
                queue,
                offset,
                it,
                request.numberOr("sentBackUntil", 0)))
        .map(it -> services.offsets().positions().correction(it))
        .orElse(OptionalLong.empty());
  }

  private Optional<String> incarnationOf(
      BrokerServices services, RequestFields request, QueueId queue, long offset) {
    String presented = request.textOr(FIELD, NONE);
    if (!presented.equals(NONE)) {
      return Optional.of(presented);
    }
    List<Long> known = lookedUp.get(queue);
    if (known == null) {
      // A lite pull consumer looks up the queue's bounds before each seek.
      return (request.numberOr("sysFlag", 0) & LITE_PULL) == 0 ? Optional.empty() : Optional.of("");
    }
    return known.contains(offset)
        ? Optional.of(services.offsets().positions().incarnation())
        : Optional.empty();
  }
}
