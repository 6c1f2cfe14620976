package io.escrowmq.broker.pop;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import java.util.List;

/**
 * The result of a request in one queue.
 *
 * @param sources the batches that back the messages; the last owner must close them
 * @param remaining the number of further messages available to the group in the queue
 * @param unfinished whether the scan ended early without finding a message, so that it should be
 *     repeated
 * @param full whether the next message did not fit into the response
 * @param alone whether the only message must run alone
 */
public record QueuePopResult(
    List<Message> messages,
    List<MessageBatch> sources,
    long remaining,
    boolean unfinished,
    boolean full,
    boolean alone) {

  static final QueuePopResult EMPTY =
      new QueuePopResult(List.of(), List.of(), 0, false, false, false);

  /** Whether another read of the queue may find more messages immediately. */
  boolean endedEarly() {
    return unfinished || (!messages.isEmpty() && remaining > 0);
  }

  public void close() {
    sources.forEach(MessageBatch::close);
  }
}
