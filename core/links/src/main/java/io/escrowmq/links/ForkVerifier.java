package io.escrowmq.links;

import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.links.protocol.ForkMessage;
import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.SourceDescription;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.engine.TieredIndex;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Verifies that a restarted source has lost only the end of a queue, by checking that the receiver
 * has the source's last message before the fork offset (the queue's end at the restart). The check
 * detects a source that was resumed from a memory snapshot: such a source has uncopied messages
 * below the fork offset, which a link that resumed there would skip.
 */
final class ForkVerifier {

  private static final int PAGE_MESSAGES = 256;
  private static final ReadLimits PAGE = new ReadLimits(PAGE_MESSAGES, 256 << 10);
  private static final int MAX_SCANNED_OFFSETS = 100_000;
  private static final int MAX_COPIES = 4;

  private final Storage storage;

  ForkVerifier(Storage storage) {
    this.storage = storage;
  }

  /**
   * Runs at the source. Of the unacknowledged messages below the fork offset, returns the last one
   * that passes {@code isCopied}, the test for the messages that the link copies.
   */
  Optional<ForkMessage> lastUnacknowledged(
      SourceDescription.SourceQueue queue, Predicate<Message> isCopied) {
    long first = Math.max(queue.startOffset(), storage.log().bounds(queue.id()).min());
    for (long end = queue.forkOffset(); end > first; end -= PAGE_MESSAGES) {
      if (queue.forkOffset() - end > MAX_SCANNED_OFFSETS) {
        return Optional.of(ForkMessage.UNKNOWN);
      }
      Optional<ForkMessage> found =
          lastBetween(queue.id(), Math.max(first, end - PAGE_MESSAGES), end, isCopied);
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  private Optional<ForkMessage> lastBetween(
      QueueId queue, long from, long end, Predicate<Message> isCopied) {
    ForkMessage last = null;
    for (long next = from; next < end; ) {
      try (MessageBatch page = storage.log().read(queue, next, PAGE)) {
        next = end;
        for (Message message : page.messages()) {
          next = message.queueOffset() + 1;
          if (next <= end && isCopied.test(message)) {
            last = ForkMessage.of(message);
          }
        }
      }
    }
    return Optional.ofNullable(last);
  }

  /**
   * Runs at the receiver. Returns {@code resumed} if the receiver has the source's last message
   * before the fork offset, and otherwise {@code old} in the state DIVERGED.
   */
  LinkPosition verify(LinkPosition old, LinkPosition resumed, SourceDescription source) {
    ForkMessage expected = source.forkMessages().get(old.source());
    try {
      return expected == null || isStored(old.target().queue().topic(), expected)
          ? resumed
          : old.withState(
              LinkPosition.State.DIVERGED,
              "the source has gone back to an earlier state, and has a message before the position that the receiver lacks, for example because a snapshot of its memory was resumed");
    } catch (StorageException e) {
      UnreadableQueues.requireOnlyQueueFailed(storage, old.target().queue(), 0, e);
      return old.withState(
          LinkPosition.State.DIVERGED,
          "the source has gone back to an earlier state, and the receiver cannot verify the position: "
              + e.getMessage());
    }
  }

  private boolean isStored(String topic, ForkMessage expected) {

    return !expected.uniqueKey().isEmpty()
        && TieredIndex.of(storage)
            .findNewest(MessageLookups.query(topic, expected.uniqueKey(), 0, MAX_COPIES))
            .stream()
            .map(ForkMessage::of)
            .anyMatch(expected::equals);
  }
}
