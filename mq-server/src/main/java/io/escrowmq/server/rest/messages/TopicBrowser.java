package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.NotFoundErrors;
import io.escrowmq.server.rest.messages.MessageController.MessageQuery;
import io.escrowmq.server.rest.messages.MessageController.Messages;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.Withheld;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Browses a topic without a key: lists the newest messages, or the messages from an offset on. */
record TopicBrowser(BrokerServices broker, TimeSource time) {

  Messages browse(TopicConfig topic, MessageQuery query) {
    int limit = MessageRequestValidator.limit(query.limit());
    MessageSelector selector = new MessageSelector(query.search(), query.where());
    if (query.offset() != null) {
      if (!selector.selectsAll()) {
        throw MessageRequestValidator.invalid(
            "'where' and 'search' cannot be combined with 'offset': a search starts at the newest message");
      }
      return from(topic, query, query.offset(), limit);
    }
    SortedMap<Integer, BrokerException> unreadable = new TreeMap<>();
    NewestFirstReader.Page<MessageView> page =
        new NewestFirstReader<>(broker.offsets(), time, selector, MessageView::inList)
            .skippingUnreadable((queue, failure) -> unreadable.put(queue.queue(), failure))
            .read(
                queues(topic, query.queue()),
                TimeRange.of(time, query.from(), query.to()),
                BrowseCursor.parse(query.cursor()),
                limit);
    String next = page.next().map(BrowseCursor::text).orElse(null);
    List<String> notes = new ArrayList<>(selector.notes());
    if (page.found().isEmpty() && BrowseCursor.parse(query.cursor()).isEmpty()) {
      notes.addAll(selector.notesOnAbsentFields());
    }
    if (!unreadable.isEmpty()) {
      BrokerException failure = unreadable.firstEntry().getValue();
      if (page.scanned() == 0) {
        throw failure;
      }
      notes.add(
          "Older messages of the queues %s are missing: %s."
              .formatted(unreadable.keySet(), failure.getMessage()));
    }
    String note = notes.isEmpty() ? null : String.join(" ", notes);
    boolean complete = next == null && unreadable.isEmpty();
    return selector.selectsAll()
        ? new Messages(page.found(), complete, next, null, null, null, note)
        : new Messages(
            page.found(),
            complete,
            next,
            page.scanned(),
            page.remaining(),
            page.next().map(it -> Instant.ofEpochMilli(it.timeMs())).orElse(null),
            note);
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
