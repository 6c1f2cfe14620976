package io.escrowmq.broker.streams;

import io.escrowmq.broker.incarnations.PositionStatus;
import io.escrowmq.broker.incarnations.ShardHistory;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import java.util.ArrayList;
import java.util.List;

/**
 * Compares the positions of tasks on other shards with this shard's history. Tasks store an
 * incarnation without the shard's id, so that their positions stay valid in a copy with new ids.
 * Thread-safe.
 */
final class PositionChecker {
  private final ShardHistory history;

  PositionChecker(ShardHistory history) {
    this.history = history;
  }

  /** Returns the current incarnation as tasks store it; empty until the shard has stored it. */
  String incarnation() {
    String incarnation = history.incarnation();
    return incarnation.isEmpty() ? "" : incarnation.substring(history.shardId().length());
  }

  /** Returns the positions that follow lost events, given the queue of each cursor. Blocks. */
  List<ReadEvents.LostPosition> lost(List<ReadEvents.Position> positions, List<QueueId> queues) {
    String current = incarnation();
    List<ReadEvents.LostPosition> lost = new ArrayList<>();
    int previous = -1;
    for (ReadEvents.Position position : positions) {
      if (position.cursor() <= previous || position.cursor() >= queues.size()) {
        throw new StreamRejectedException(
            "the positions of a request must name its cursors in ascending order",
            "Use a release of escrowmq-streams that is compatible with the server.");
      }
      previous = position.cursor();
      if (!position.incarnation().equals(current)) {
        String incarnation = history.shardId() + position.incarnation();
        QueueId queue = queues.get(position.cursor());
        if (isLost(incarnation, queue, position.offset())) {
          lost.add(
              new ReadEvents.LostPosition(
                  position.cursor(), history.endOffset(incarnation, queue)));
        }
      }
    }
    return lost;
  }

  private boolean isLost(String incarnation, QueueId queue, long offset) {
    if (history.check(incarnation) != PositionStatus.UNKNOWN) {
      return history.check(incarnation, queue, offset) == PositionStatus.LOST;
    }
    // The incarnation is too old for the history, so it ended before the oldest known one began.
    return history.beginningsSince(0).min().stream()
        .anyMatch(beganMs -> history.followsLaterMessage(queue, offset, beganMs));
  }
}
