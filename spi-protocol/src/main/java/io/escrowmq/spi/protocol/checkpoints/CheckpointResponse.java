package io.escrowmq.spi.protocol.checkpoints;

import java.util.Optional;

/**
 * The response to a {@link CheckpointRequest}.
 *
 * @param returnedAtMs the time of the group's last return, or 0
 * @param next the checkpoint to write
 * @param rebuildId the group's last rebuild, for {@link Status#REBUILD} and the actions of a
 *     rebuild
 */
public record CheckpointResponse(
    Status status, long epoch, long returnedAtMs, Optional<InboxCheckpoint> next, long rebuildId) {

  /** The broker's verdict. */
  public enum Status {
    /** The broker has stored the checkpoint's identity. */
    ACCEPTED,
    /** The broker knows a later checkpoint, which another instance may just have written. */
    BEHIND,
    /** The other instances have yet to show whether they use the same database. */
    WAIT,
    /** The original of the database is in use. */
    COPY,
    /** The sender must stop, because an operator has started a rebuild of the group. */
    REBUILD
  }
}
