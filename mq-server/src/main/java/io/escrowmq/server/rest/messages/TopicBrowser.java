package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.NotFound;
import io.escrowmq.server.rest.messages.MessageController.Messages;
import io.escrowmq.server.rest.messages.MessageController.Question;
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

/**
 * Browses a topic without a key: lists the newest messages, or the messages from an offset on.
 */
record TopicBrowser(BrokerServices door) {

  Messages browse(String name, Question question) {
    TopicConfig topic = door.topics().configured(name).orElseThrow(() -> NotFound.topic(name));
    int limit = Refusals.limit(question.limit());
    Optional<SearchText> search = SearchText.of(question.search());
    if (question.offset() != null) {
      if (search.isPresent()) {
        throw Refusals.invalid("'search' begins with the newest message, not at an 'offset'");
      }
      return from(topic, question, question.offset(), limit);
    }
    Predicate<Message> wanted =
        search
            .<Predicate<Message>>map(
                it -> message -> it.isInKeysOrBody(message) || it.isInProperties(message))
            .orElse(_ -> true);
    NewestFirst.Page<MessageView> page =
        new NewestFirst<>(door.offsets(), TimeSource.system(), wanted, MessageView::inList)
            .read(
                queues(topic, question.queue()),
                Stretch.of(question.from(), question.to()),
                Spot.parse(question.cursor()),
                limit);
    String next = page.next().map(Spot::text).orElse(null);
    return search.isEmpty()
        ? new Messages(page.found(), next == null, next)
        : new Messages(
            page.found(),
            next == null,
            next,
            page.scanned(),
            page.next().map(it -> Instant.ofEpochMilli(it.timeMs())).orElse(null));
  }

  private Messages from(TopicConfig topic, Question question, long offset, int limit) {
    Integer number = question.queue();
    if (number == null) {
      throw Refusals.invalid("An 'offset' needs its 'queue'");
    }
    Refusals.checkPlace(number, offset);
    QueueId queue = queues(topic, number).getFirst();
    OffsetServices offsets = door.offsets();
    long begin = Spot.parse(question.cursor()).map(it -> it.offset() + 1).orElse(offset);
    long first = Math.max(begin, offsets.bounds(queue).min());
    List<Message> seen = offsets.look(queue, first, limit);
    boolean complete =
        seen.isEmpty() || seen.getLast().queueOffset() + 1 >= offsets.bounds(queue).max();
    return new Messages(
        seen.stream().filter(Withheld::isShown).map(MessageView::inList).toList(),
        complete,
        complete ? null : Spot.of(seen.getLast()).text());
  }

  /**
   * Returns the requested queue, or all queues that may have messages.
   */
  private static List<QueueId> queues(TopicConfig topic, @Nullable Integer only) {
    int queues = Math.max(topic.readQueues(), topic.writeQueues());
    if (only == null) {
      return LetterQueues.of(topic);
    }
    if (only < 0 || only >= queues) {
      throw Refusals.invalid(
          "Topic " + topic.name() + " has the queues 0 to " + (queues - 1) + ", not " + only);
    }
    return List.of(new QueueId(topic.name(), only));
  }

  /**
   * Returns the message at the offset, or rejects the request as not found.
   */
  static Message existing(OffsetServices offsets, String topic, int queue, long offset) {
    Refusals.checkPlace(queue, offset);
    Message found =
        offsets.look(new QueueId(topic, queue), offset, 1).stream()
            .filter(message -> message.queueOffset() == offset)
            .findFirst()
            .orElseThrow(
                () -> NotFound.message("offset " + offset + " in queue " + queue + " of " + topic));
    Withheld.requireShown(found);
    return found;
  }
}
