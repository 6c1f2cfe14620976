package io.escrowmq.broker.offsets;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;

/** Keeps rows that depend on an operator's changes of offsets. May block. */
public interface ResetRecorder {

  /** Returns the rows to write with a reset. Called before the offsets change. */
  default List<Mutation> rowsOfReset(String group, Map<QueueId, Long> offsets) {
    return List.of();
  }

  default void onOffsetsDeleted(String group) {}
}
