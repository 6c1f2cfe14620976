package io.escrowmq.links;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;

/** The rules for a source queue whose messages cannot be read, while the rest of the store can. */
final class UnreadableQueues {
  /** Begins the stop reason of such a queue, by which the other site recognizes the case. */
  private static final String REASON = "the source cannot read the queue";

  private UnreadableQueues() {}

  /** Rethrows the failure of a read, unless its cause is damage or the archive. */
  static void requireOnlyQueueFailed(
      Storage storage, QueueId queue, long offset, StorageException failure) {
    if (!(failure instanceof StorageException.Corrupt)
        && offset >= storage.archive().localStartOffset(queue)) {
      throw failure;
    }
  }

  static String stopReason(StorageException failure) {
    return REASON
        + ". The link continues when the messages are readable again; './mq link resume SITE --from TIME' gives up those before that time. Cause: "
        + failure.getMessage();
  }

  static boolean isMentionedIn(String text) {
    return text.contains(REASON);
  }
}
