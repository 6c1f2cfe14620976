package io.escrowmq.broker.letters;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Storage;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Matches the messages that a group has given up: their dead letters wait, or were removed. Blocks.
 * For one read by one thread.
 */
public final class DeadLetterMatcher implements Predicate<Message> {

  private final Storage storage;
  private final String topic;
  private final boolean hasDeadLetters;
  private final Predicate<Message> removed;

  public DeadLetterMatcher(Storage storage, TopicManager topics, String group) {
    this.storage = storage;
    this.topic = TopicNames.deadLetterOf(group);
    this.hasDeadLetters =
        topics.allQueues(topic).stream()
            .map(storage.log()::bounds)
            .anyMatch(it -> it.min() < it.max());
    this.removed = RemovalHistory.removedFrom(storage.tables(), group);
  }

  @Override
  public boolean test(Message message) {
    return removed.test(message) || waitingDeadLetters(message).findAny().isPresent();
  }

  /** Whether the message has an open dead letter because an operator has skipped it. */
  public boolean isSkipped(Message message) {
    return waitingDeadLetters(message)
        .filter(it -> DeathReason.of(it.propertiesText()).equals(Optional.of(DeathReason.SKIPPED)))
        .anyMatch(it -> !RemovedDeadLetters.contains(storage, it));
  }

  /** Whether a removed dead letter may have been another message, with the same id. */
  public boolean isAmbiguous(Message message) {
    String origin = MessageOrigin.of(message).orElse(message.topic());
    return removed.test(message)
        && message.uniqueKey().stream()
            .flatMap(id -> UnresolvedDeadLetters.copies(storage.index(), origin, id, 0).stream())
            .anyMatch(it -> !it.body().equals(message.body()));
  }

  /** Bodies are compared, because an id that is reused for another body becomes a dead letter. */
  private Stream<Message> waitingDeadLetters(Message message) {
    return message.uniqueKey().filter(_ -> hasDeadLetters).stream()
        .flatMap(id ->
            UnresolvedDeadLetters.copies(storage.index(), topic, id, message.storeTimeMs())
                .stream())
        .filter(it -> it.body().equals(message.body()))
        .filter(it ->
            storage
                .tables()
                .get(ResendRows.TABLE, ResendRows.key(it.queueId(), it.queueOffset()))
                .isEmpty());
  }
}
