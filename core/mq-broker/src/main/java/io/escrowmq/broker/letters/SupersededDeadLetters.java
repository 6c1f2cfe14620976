package io.escrowmq.broker.letters;

import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.runtime.QueueMessages;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the dead letters of compacted topics whose key has a newer value or was deleted. Ordering
 * keys are not indexed, so each original's queue is read from the original on. Blocks. For use by
 * one request.
 */
final class SupersededDeadLetters {

  private final Storage storage;
  private final TopicManager topics;
  private final Map<Message, Long> checkedEnds = new HashMap<>();
  private final Map<QueueId, QueueBounds> bounds = new HashMap<>();

  SupersededDeadLetters(Storage storage, TopicManager topics) {
    this.storage = storage;
    this.topics = topics;
  }

  /** The key and the place of a dead letter's original message. */
  private record Original(Message deadLetter, String key, long offset) {}

  /** Returns the dead letters that are not superseded, in the given order. */
  List<Message> excludeFrom(List<Message> deadLetters) {
    Set<Message> superseded = new HashSet<>();
    Map<QueueId, List<Original>> originals = new HashMap<>();
    for (Message deadLetter : deadLetters) {
      String topic = MessageOrigin.of(deadLetter).orElse("");
      Optional<String> key = keyOf(topic, deadLetter);
      if (key.isPresent()) {
        MessageLookups.byUniqueKey(storage.index(), topic, deadLetter.uniqueKey().orElse(""), 0, 1)
            .stream()
            .filter(it -> it.body().equals(deadLetter.body()))
            .findFirst()
            .ifPresentOrElse(
                it ->
                    originals
                        .computeIfAbsent(it.queueId(), _ -> new ArrayList<>())
                        .add(new Original(deadLetter, key.get(), it.queueOffset())),
                () -> superseded.add(deadLetter));
      }
    }
    originals.forEach((queue, some) -> superseded.addAll(followedByNewer(queue, some)));
    return superseded.isEmpty()
        ? deadLetters
        : deadLetters.stream().filter(it -> !superseded.contains(it)).toList();
  }

  /**
   * Returns the offset up to which {@link #excludeFrom} has searched for a newer value, or 0 for a
   * topic that may be compacted later. Empty if the original has expired, which does not show that
   * its key has changed.
   */
  Optional<Long> checkedEnd(Message deadLetter) {
    Long checked = checkedEnds.isEmpty() ? null : checkedEnds.get(deadLetter);
    if (checked != null) {
      return Optional.of(checked);
    }
    boolean expired =
        OriginalReference.in(deadLetter)
            .filter(
                it -> it.offset() < bounds.computeIfAbsent(it.queue(), storage.log()::bounds).min())
            .isPresent();
    return OriginalReference.topicOf(deadLetter).filter(_ -> !expired).map(_ -> 0L);
  }

  /** Returns the original of a resend whose key has changed since the operator's request. */
  Optional<OriginalReference> supersededOriginalOf(Message resend) {
    return resend
        .property(OriginalReference.NEWEST_BEFORE)
        .filter(_ -> keyOf(OriginalReference.topicOf(resend).orElse(""), resend).isPresent())
        .filter(it -> it.matches("[0-9]{1,18}"))
        .map(Long::parseLong)
        .flatMap(from ->
            OriginalReference.find(storage, resend).filter(it -> hasChanged(resend, it, from)));
  }

  private boolean hasChanged(Message resend, OriginalReference original, long fromOffset) {
    QueueId queue = original.queue();
    Optional<String> key = keyOf(queue.topic(), resend);
    MessageLog log = storage.log();
    return key.isPresent()
        && (MessageLookups.at(log, queue, original.offset()).isEmpty()
            || QueueMessages.between(
                    log,
                    queue,
                    Math.max(fromOffset, original.offset() + 1),
                    log.bounds(queue).max())
                .anyMatch(it -> keyOf(queue.topic(), it).equals(key)));
  }

  private List<Message> followedByNewer(QueueId queue, List<Original> originals) {
    Map<String, Long> newest =
        originals.stream().collect(Collectors.toMap(Original::key, Original::offset, Math::max));
    MessageLog log = storage.log();
    long end = log.bounds(queue).max();
    originals.forEach(it -> checkedEnds.put(it.deadLetter(), end));
    QueueMessages.between(log, queue, Collections.min(newest.values()), end)
        .forEach(
            it -> keyOf(queue.topic(), it).ifPresent(key -> newest.replace(key, it.queueOffset())));
    return originals.stream()
        .filter(it -> newest.getOrDefault(it.key(), 0L) > it.offset())
        .map(Original::deadLetter)
        .toList();
  }

  private Optional<String> keyOf(String topic, Message message) {
    return topics
        .configured(topic)
        .flatMap(TopicAttributes::compaction)
        .flatMap(policy -> policy.keySource().keyOf(message.propertiesText()));
  }
}
