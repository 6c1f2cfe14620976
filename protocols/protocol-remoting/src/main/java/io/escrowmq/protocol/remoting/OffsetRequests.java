package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.Fields;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * Handles requests for consumer offsets and queue bounds, and message lookups. Blocking.
 */
final class OffsetRequests {
  private static final int MAX_FOUND = 1024;

  /**
   * The page size of a message query. Small, because every message may have the maximum size.
   */
  private static final int FOUND_AT_ONCE = 64;

  /**
   * Official clients close the connection if a frame exceeds 16 MiB (source: {@code com.rocketmq.remoting.frameMaxLength}).
   */
  private static final long MAX_ANSWER_BYTES = 12 * 1024 * 1024;

  private final BrokerServices services;

  OffsetRequests(BrokerServices services) {
    this.services = services;
  }

  CompletionStage<Answer> answer(Fields ask, RemotingConnection from) {
    return switch (ask.code()) {
      case RequestCodes.QUERY_CONSUMER_OFFSET -> committed(ask, from);
      case RequestCodes.UPDATE_CONSUMER_OFFSET -> from.inOrder(() -> commit(ask, from));
      case RequestCodes.VIEW_MESSAGE_BY_ID -> from.beside(() -> view(ask.longNumber("offset")));
      case RequestCodes.QUERY_MESSAGE -> from.beside(() -> query(ask));
      default -> from.beside(() -> ofQueue(ask));
    };
  }

  private static QueueId queue(Fields ask) {
    return Queues.of(ask.text("topic"), ask.number("queueId"));
  }

  /**
   * A member that takes over a queue waits for the previous owner. Other requests on the connection are not delayed by this wait.
   */
  private CompletionStage<Answer> committed(Fields ask, RemotingConnection from) {
    String group = ask.text("consumerGroup");
    QueueId queue = queue(ask);
    boolean zero = ask.flag("setZeroIfNotFound", true);
    return from.inOrder(() -> services.consuming().handover().turn(group, from.clientId(), queue))
        .thenCompose(turn -> turn)
        .thenCompose(_ -> from.beside(() -> committed(group, queue, zero)));
  }

  private Answer committed(String group, QueueId queue, boolean zeroIfNotFound) {
    OptionalLong offset = services.offsets().committed(group, queue, zeroIfNotFound);
    return offset.isPresent()
        ? number("offset", offset.getAsLong())
        : Answer.refusal(
            ResponseCodes.QUERY_NOT_FOUND,
            "the group %s has no offset for queue %s of %s yet"
                .formatted(group, queue.queue(), queue.topic()));
  }

  private Answer commit(Fields ask, RemotingConnection from) {
    String group = ask.text("consumerGroup");
    QueueId queue = queue(ask);
    services.offsets().commit(group, queue, ask.longNumber("commitOffset"));
    services.consuming().handover().committed(group, from.clientId(), queue);
    return Answer.success();
  }

  private Answer ofQueue(Fields ask) {
    QueueId queue = queue(ask);
    OffsetServices offsets = services.offsets();
    return switch (ask.code()) {
      case RequestCodes.SEARCH_OFFSET_BY_TIMESTAMP -> {
        boolean upper = ask.textOr("boundaryType", "LOWER").equalsIgnoreCase("UPPER");
        yield number("offset", offsets.offsetAt(queue, ask.longNumber("timestamp"), upper));
      }
      case RequestCodes.GET_MAX_OFFSET -> number("offset", offsets.bounds(queue).max());
      case RequestCodes.GET_MIN_OFFSET -> number("offset", offsets.bounds(queue).min());
      default -> {
        long oldest = offsets.bounds(queue).min();
        yield number("timestamp", TopicTools.storedAtMs(services, queue, oldest).orElse(-1));
      }
    };
  }

  private static Answer number(String name, long value) {
    return Answer.success(Map.of(name, Long.toString(value)));
  }

  /**
   * Also finds parked half messages, because admin tools view such a message before they resume its check-backs.
   */
  private Answer view(long position) {
    return services
        .offsets()
        .at(position)
        .or(() -> services.sending().transactions().parked(position))
        .map(found -> messages(List.of(found), Map.of()))
        .orElseGet(() ->
            Answer.refusal(
                ResponseCodes.SYSTEM_ERROR,
                "can not find message by the offset, %s: it never existed,".formatted(position)
                    + " is not visible, or has passed its retention"));
  }

  private Answer query(Fields ask) {
    boolean byId = ask.flag("_UNIQUE_KEY_QUERY", false);
    long beginMs = ask.longNumber("beginTimestamp");
    // Official clients derive the lower time bound from the id
    // (MessageClientIDSetter.getNearlyTimeFromID). That gives a wrong time for ids that they did
    // not generate, such as those of enqueued messages. An id identifies one message, so ignoring
    // the bound cannot return unwanted older messages.
    MessageIndex.Query query =
        new MessageIndex.Query(
            ask.text("topic"),
            byId ? MessageIndex.Field.UNIQUE_ID : MessageIndex.Field.KEY,
            ask.text("key"),
            byId ? 0 : Math.max(0, beginMs),
            Math.max(0, ask.longNumber("endTimestamp")),
            Math.clamp(ask.number("maxNum"), 1, MAX_FOUND),
            Optional.empty());
    List<Message> found = find(query);
    if (found.isEmpty()) {
      return Answer.refusal(
          ResponseCodes.QUERY_NOT_FOUND,
          ("can not find message, maybe time range not correct: no visible message of %s"
                  + " has this %s in the time asked for")
              .formatted(query.topic(), byId ? "id" : "key"));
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

  /**
   * Returns the matching messages, newest first, up to the response size that a client accepts.
   */
  private List<Message> find(MessageIndex.Query query) {
    List<Message> found = new ArrayList<>();
    long bytes = 0;
    Optional<Bytes> continuation = Optional.empty();
    do {
      MessageIndex.Answer page =
          services
              .offsets()
              .find(
                  new MessageIndex.Query(
                      query.topic(),
                      query.field(),
                      query.value(),
                      query.fromMs(),
                      query.toMs(),
                      Math.min(query.limit() - found.size(), FOUND_AT_ONCE),
                      continuation));
      for (Message message : page.messages()) {
        bytes += message.size();
        if (!found.isEmpty() && bytes > MAX_ANSWER_BYTES) {
          return found;
        }
        found.add(message);
      }
      continuation = page.continuation();
    } while (continuation.isPresent() && found.size() < query.limit());
    return found;
  }

  private static Answer messages(List<Message> messages, Map<String, String> fields) {
    return new Answer(
        ResponseCodes.SUCCESS,
        null,
        fields,
        messages.stream().map(Message::bytes).toList(),
        Answer::nothing);
  }
}
