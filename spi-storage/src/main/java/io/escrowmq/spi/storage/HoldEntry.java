package io.escrowmq.spi.storage;

/**
 * The metadata of a hold (a stored but invisible message), without the message itself.
 *
 * @param queue the queue in which the message appears when released
 * @param heldAtMs when the message was first held, in milliseconds since the epoch
 * @param wakeAtMs the next wake-up time, or {@link Mutation.Hold#NEVER}
 * @param attributes the attributes from the latest hold or reschedule
 */
public record HoldEntry(
    HoldId id, QueueId queue, HoldKind kind, long heldAtMs, long wakeAtMs, Bytes attributes) {

  /** Returns this hold as changed by a {@link Mutation.Reschedule}. */
  public HoldEntry rescheduled(HoldKind newKind, long newWakeAtMs, Bytes newAttributes) {
    return new HoldEntry(id, queue, newKind, heldAtMs, newWakeAtMs, newAttributes);
  }
}
