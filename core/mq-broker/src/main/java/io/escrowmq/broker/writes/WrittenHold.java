package io.escrowmq.broker.writes;

import io.escrowmq.spi.storage.QueueId;
import org.jspecify.annotations.Nullable;

/**
 * A delayed message that a write has scheduled.
 *
 * @param queue null if the hold must be read from the store: a reschedule names no queue, and a
 *     write in doubt proves no hold
 * @param inDoubt whether the write has failed without a known outcome
 */
public record WrittenHold(ScheduledHold hold, @Nullable QueueId queue, boolean inDoubt) {}
