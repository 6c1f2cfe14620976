package io.escrowmq.broker.operating;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.letters.FailedMessages;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.offsets.KeyBacklog.DeadMessage;
import io.escrowmq.broker.offsets.RangeEvidence;
import io.escrowmq.broker.offsets.SkipRequest;
import io.escrowmq.broker.offsets.WaitingKey;
import io.escrowmq.broker.offsets.WaitingKey.Cause;
import io.escrowmq.broker.operating.WaitingKeyPage.Entry;
import io.escrowmq.broker.operating.WaitingKeyPage.Letter;
import io.escrowmq.broker.pop.RecordedMessages;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.sending.RedeliveryService;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Lists a group's waiting keys, and retries or skips their first messages. Thread-safe; blocks. */
final class WaitingKeyAdmin {

  private static final int MAX_LETTERS_OF_MESSAGE = 64;

  private final BlockStorage storage;
  private final TimeSource time;
  private final GroupCursors cursors;
  private final RecordedMessages recorded;
  private final FailedMessages failed;
  private final RedeliveryService redelivery;

  private record Found(String sortKey, QueueId queue, WaitingKey key) {}

  WaitingKeyAdmin(
      BlockStorage storage,
      TimeSource time,
      GroupCursors cursors,
      RecordedMessages recorded,
      FailedMessages failed,
      RedeliveryService redelivery) {
    this.storage = storage;
    this.time = time;
    this.cursors = cursors;
    this.recorded = recorded;
    this.failed = failed;
    this.redelivery = redelivery;
  }

  /** See {@link GroupAdmin#waitingKeys}. Reads only the messages of the page. */
  WaitingKeyPage page(String group, Collection<QueueId> queues, String after, int limit) {
    long nowMs = time.nowMs();
    List<Found> all =
        queues.stream()
            .flatMap(queue ->
                recorded.waitingKeys(group, queue).stream()
                    .map(it ->
                        new Found(
                            WaitingKeyPage.sortKey(
                                it.isBlocked(nowMs), it.failures(), queue, it.offset()),
                            queue,
                            it)))
            .toList();
    List<Found> rest =
        all.stream()
            .filter(it -> it.sortKey().compareTo(after) > 0)
            .sorted(Comparator.comparing(Found::sortKey))
            .toList();
    return new WaitingKeyPage(
        rest.stream().limit(limit).map(it -> describe(group, it.queue(), it.key(), nowMs)).toList(),
        all.size(),
        rest.size() > limit ? Optional.of(rest.get(limit - 1).sortKey()) : Optional.empty());
  }

  private Entry describe(String group, QueueId queue, WaitingKey key, long nowMs) {
    Optional<Message> letter = key.dead().flatMap(it -> newestLetter(group, queue, it));
    Optional<Message> message =
        letter.or(() -> MessageLookups.at(storage.log(), queue, key.offset()));
    return new Entry(
        queue,
        key.offset(),
        message.map(MessageOrigin::all).orElse(List.of()),
        message.flatMap(it -> it.property(PropertyNames.ORDERING_KEY)).orElse(""),
        key.cause(),
        key.isBlocked(nowMs),
        key.failures(),
        key.waiting(),
        key
            .dead()
            .map(DeadMessage::storeTimeMs)
            .or(() -> message.map(Message::storeTimeMs))
            .stream()
            .mapToLong(it -> it)
            .findFirst(),
        key.awaitsRetry() ? OptionalLong.of(key.retryAtMs()) : OptionalLong.empty(),
        letter
            .map(it -> ConsumerFailure.of(it.propertiesText()))
            .filter(it -> !it.equals(ConsumerFailure.UNKNOWN))
            // Without its message, the topics whose masks apply to an exception are unknown.
            .or(() -> message.map(_ -> key.failure()))
            .orElse(ConsumerFailure.UNKNOWN),
        letter.map(this::placeOf));
  }

  private Optional<Message> newestLetter(String group, QueueId queue, DeadMessage dead) {
    if (dead.messageId().isEmpty()) {
      return Optional.empty();
    }
    String topic = TopicNames.deadLetterOf(group);
    return MessageLookups.byUniqueKey(
            storage.index(), topic, dead.messageId(), dead.storeTimeMs(), MAX_LETTERS_OF_MESSAGE)
        .stream()
        .filter(letter ->
            OriginalReference.in(letter)
                .filter(it -> it.queue().equals(queue) && it.offset() == dead.offset())
                .isPresent())
        .max(Comparator.comparingLong(Message::queueOffset));
  }

  private Letter placeOf(Message letter) {
    long offset = letter.queueOffset();
    boolean resent =
        failed.closedIn(letter.queueId(), new QueueBounds(offset, offset + 1)).values().stream()
            .anyMatch(it -> it.resend().isPresent());
    return new Letter(letter.queue(), offset, resent);
  }

  /** See {@link GroupAdmin#retry}. */
  boolean retry(String group, QueueId queue, long offset, boolean preview) {
    return recorded.keyStartingAt(group, queue, offset).filter(WaitingKey::awaitsRetry).isPresent()
        && (preview
            || recorded.retryNow(
                group,
                queue,
                offset,
                audit("group.retry", group, queue, offset, idAt(queue, offset))));
  }

  /**
   * Skips a message that is the first of its key, and is leased or dead.
   *
   * @return empty for any other message; false if the message has changed meanwhile
   */
  Optional<Boolean> skip(String group, QueueId queue, long offset, boolean preview) {
    Optional<WaitingKey> key = recorded.keyStartingAt(group, queue, offset);
    if (key.filter(it -> it.cause() == Cause.DEAD).isPresent()) {
      String id = key.get().dead().orElseThrow().messageId();
      return Optional.of(
          preview
              || recorded.release(
                  group, queue, offset, audit("group.skip", group, queue, offset, id)));
    }
    return key.flatMap(_ -> MessageLookups.at(storage.log(), queue, offset))
        .map(it -> preview || recorded.skipLeased(group, queue, skipOf(group, it, 0, 0)));
  }

  /** Returns a request with the message's dead letter and the audit record. */
  SkipRequest skipOf(String group, Message message, long committed, long cursor) {
    long offset = message.queueOffset();
    return new SkipRequest(
        committed,
        cursor,
        offset,
        List.of(
            redelivery.skippedLetterOf(group, message),
            audit("group.skip", group, message.queueId(), offset, message.uniqueKey().orElse(""))),
        RangeEvidence.Skipped.by(Author.current(), time.nowMs()));
  }

  private String idAt(QueueId queue, long offset) {
    return MessageLookups.at(storage.log(), queue, offset).flatMap(Message::uniqueKey).orElse("");
  }

  private Mutation audit(String action, String group, QueueId queue, long offset, String id) {
    Map<String, Object> details =
        Map.of("topic", queue.topic(), "queue", queue.queue(), "offset", offset, "id", id);
    return cursors.audit().record(action, group, Map.of(), new TreeMap<>(details));
  }
}
