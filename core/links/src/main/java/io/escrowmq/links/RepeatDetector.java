package io.escrowmq.links;

import io.escrowmq.broker.messages.DerivedMessageIds;
import io.escrowmq.broker.outbox.BatchStamp;
import io.escrowmq.broker.outbox.RestoredMessageFinder;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.RecoveryReport;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.MessageIdentity;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Finds, at the source, the messages that an outbox may have sent before: a relay repeats messages
 * after a rewind of the broker or of its own database. Thread-safe; reads the store only after such
 * a rewind.
 */
final class RepeatDetector {

  /** The most copies of one id that a lookup compares. */
  static final int MAX_COPIES = 16;

  private static final long MAX_CLOCK_SKEW_MS = TimeUnit.HOURS.toMillis(1);

  /** A listener that went back with the broker sends new rows until it has caught up. */
  private static final long MAX_REPLAY_MS = TimeUnit.DAYS.toMillis(7);

  private static final Comparator<Message> STORE_ORDER =
      Comparator.comparingLong(Message::storeTimeMs)
          .thenComparingInt(Message::queue)
          .thenComparingLong(Message::queueOffset);

  private final MessageIndex index;
  private final LinkTopicChecks topicChecks;
  private final RecoveryLog recovery;
  private final RestoredMessageFinder restoredSenders;
  private final IncarnationLog incarnations;

  RepeatDetector(
      MessageIndex index,
      LinkTopicChecks topicChecks,
      RecoveryLog recovery,
      RestoredMessageFinder restoredSenders,
      IncarnationLog incarnations) {
    this.index = index;
    this.topicChecks = topicChecks;
    this.recovery = recovery;
    this.restoredSenders = restoredSenders;
    this.incarnations = incarnations;
  }

  /**
   * Returns the possible copies among the records of a queue.
   *
   * @param isCopied the test for the messages that the link copies
   */
  List<LinkBatch.Repeat> find(QueueId queue, List<Message> records, Predicate<Message> isCopied) {
    // Compaction deletes earlier copies, and an operator can replay such a topic.
    if (topicChecks.isCompacted(queue.topic())) {
      return List.of();
    }
    Set<Long> restored = restoredSenders.find(records).keySet();
    long rewoundAtMs = rewoundAtMs();
    List<LinkBatch.Repeat> repeats = new ArrayList<>();
    for (Message record : records) {
      if (restored.contains(record.queueOffset()) || mayBeResent(record, rewoundAtMs)) {
        List<Message> earlier = earlierCopies(record);
        // A client that sends a stored message again on purpose can keep its stamp.
        String stamp = BatchStamp.textOf(record);
        if (earlier.stream().map(BatchStamp::textOf).noneMatch(stamp::equals)) {
          repeats.add(
              new LinkBatch.Repeat(
                  queue, record.queueOffset(), earlier.stream().anyMatch(isCopied)));
        }
      }
    }
    return repeats;
  }

  /** Returns when the store's last wipe or rewind was noticed; 0 if there was none. */
  private long rewoundAtMs() {
    return recovery.reports().stream()
        .filter(it -> it.kind() == RecoveryKind.BROKER_REWOUND)
        .mapToLong(RecoveryReport::noticedAtMs)
        .reduce(incarnations.replacedAtMs(), Math::max);
  }

  private static boolean mayBeResent(Message record, long rewoundAtMs) {
    if (rewoundAtMs == 0 || record.isRecordBatch()) {
      return false;
    }
    long laterMs = record.bornTimeMs() - rewoundAtMs;
    return laterMs < MAX_REPLAY_MS
        && (laterMs < MAX_CLOCK_SKEW_MS
            || DerivedMessageIds.isDerived(RestoredMessageFinder.idOf(record)))
        && !BatchStamp.textOf(record).isEmpty();
  }

  private List<Message> earlierCopies(Message message) {
    MessageIdentity identity = MessageIdentity.of(message);
    return MessageLookups.byUniqueKey(index, message.topic(), identity.id(), 0, MAX_COPIES).stream()
        .filter(it -> STORE_ORDER.compare(it, message) < 0)
        .filter(it -> MessageIdentity.of(it).equals(identity))
        .toList();
  }
}
