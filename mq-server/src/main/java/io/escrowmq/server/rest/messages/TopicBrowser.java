package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.NotFoundErrors;
import io.escrowmq.server.rest.messages.MessageController.MessageQuery;
import io.escrowmq.server.rest.messages.MessageController.Messages;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.Withheld;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Browses a topic without a key: lists the newest messages, or the messages from an offset on. */
record TopicBrowser(BrokerServices broker, TimeSource time) {

  Messages browse(TopicConfig topic, MessageQuery query) {
    int limit = MessageRequestValidator.limit(query.limit());
    Optional<SearchText> search = SearchText.of(query.search());
    if (query.offset() != null) {
      if (search.isPresent()) {
        throw MessageRequestValidator.invalid(
            "'search' cannot be combined with 'offset': a search starts at the newest message");
      }
      return from(topic, query, query.offset(), limit);
    }
    Predicate<Message> filter =
        search
            .<Predicate<Message>>map(
                it -> message -> it.isInKeysOrBody(message) || it.isInProperties(message))
            .orElse(_ -> true);
    NewestFirstReader.Page<MessageView> page =
        new NewestFirstReader<>(broker.offsets(), time, filter, MessageView::inList)
            .read(
                queues(topic, query.queue()),
                TimeRange.of(query.from(), query.to()),
                BrowseCursor.parse(query.cursor()),
                limit);
    String next = page.next().map(BrowseCursor::text).orElse(null);
    return search.isEmpty()
        ? new Messages(page.found(), next)
        : new Messages(
            page.found(),
            next == null,
            next,
            page.scanned(),
            page.next().map(it -> Instant.ofEpochMilli(it.timeMs())).orElse(null),
            null);
  }

  private Messages from(TopicConfig topic, MessageQuery query, long offset, int limit) {
    Integer number = query.queue();
    if (number == null) {
      throw MessageRequestValidator.invalid("'offset' requires 'queue'");
    }
    MessageRequestValidator.checkQueueAndOffset(number, offset);
    QueueId queue = queues(topic, number).getFirst();
    OffsetServices offsets = broker.offsets();
    long begin = BrowseCursor.parse(query.cursor()).map(it -> it.offset() + 1).orElse(offset);
    long first = Math.max(begin, offsets.bounds(queue).min());
    List<Message> seen = offsets.look(queue, first, limit);
    boolean complete =
        seen.isEmpty() || seen.getLast().queueOffset() + 1 >= offsets.bounds(queue).max();
    return new Messages(
        seen.stream().filter(Withheld::isShown).map(MessageView::inList).toList(),
        complete ? null : BrowseCursor.of(seen.getLast()).text());
  }

  /** Returns the requested queue, or all queues that may have messages. */
  static List<QueueId> queues(TopicConfig topic, @Nullable Integer only) {
    int queues = Math.max(topic.readQueues(), topic.writeQueues());
    if (only == null) {
      return DeadLetterQueues.of(topic);
    }
    if (only < 0 || only >= queues) {
      throw MessageRequestValidator.invalid(
          "Topic " + topic.name() + " has queues 0 to " + (queues - 1) + ", not " + only);
    }
    return List.of(new QueueId(topic.name(), only));
  }

  /** Returns the message at the offset, or rejects the request as not found. */
  static Message existing(OffsetServices offsets, String topic, int queue, long offset) {
    MessageRequestValidator.checkQueueAndOffset(queue, offset);
    Message found =
        offsets.look(new QueueId(topic, queue), offset, 1).stream()
            .filter(message -> message.queueOffset() == offset)
            .findFirst()
            .orElseThrow(() ->
                NotFoundErrors.message("offset " + offset + " in queue " + queue + " of " + topic));
    Withheld.requireShown(found);
    return found;
  }
}
