package io.escrowmq.broker.catalog;

import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.storage.Bytes;
import java.util.Optional;

/**
 * Asks a shard to close the queues that a topic change affects, and to report the effect. The
 * queues stay closed until the shard applies the next version.
 *
 * @param wanted the topic's new row; empty for a deletion
 * @param countsRetention whether the loss includes that of a changed retention
 */
record TopicCheck(String topic, int shard, Optional<Bytes> wanted, boolean countsRetention) {
  /**
   * A shard's answer.
   *
   * @param row the row that the shard needs, which can have more read queues than the wanted row
   */
  record Answer(
      String topic,
      Optional<Bytes> row,
      TopicChanges.Loss loss,
      Optional<String> note,
      Optional<Refusal> refusal) {}

  /** The reason why a shard cannot make the change. */
  record Refusal(ErrorCode code, String cause, String remedy) {}
}
