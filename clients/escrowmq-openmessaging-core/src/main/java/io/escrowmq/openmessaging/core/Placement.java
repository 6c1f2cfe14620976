package io.escrowmq.openmessaging.core;

import org.jspecify.annotations.Nullable;

/**
 * Which partition of a topic a message goes to: that of a number, that of an ordering key, or any.
 *
 * @param partition -1 if it has none
 * @param orderingKey messages of one key go to one partition; null if it has none
 */
public record Placement(int partition, @Nullable String orderingKey) {

  /** Wherever there is room. */
  public static final Placement ANYWHERE = new Placement(-1, null);

  /** The partition with this number, from 0. */
  public static Placement at(int partition) {
    return new Placement(partition, null);
  }

  /** The partition of this key. */
  public static Placement by(String orderingKey) {
    return new Placement(-1, orderingKey);
  }

  boolean isFree() {
    return partition < 0 && orderingKey == null;
  }

  /** The number of one among so many, unless {@link #isFree}. */
  int among(int partitions) {
    if (partition >= partitions) {
      throw new DriverException(
          Problem.BAD_MESSAGE,
          "the message wants partition %s, and the queue has %s, counted from 0"
              .formatted(partition, partitions));
    }
    return partition >= 0
        ? partition
        : Math.floorMod(String.valueOf(orderingKey).hashCode(), partitions);
  }
}
