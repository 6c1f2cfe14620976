package io.escrowmq.openmessaging.core;

import org.jspecify.annotations.Nullable;

/**
 * Selects the partition of a message: by number, by ordering key, or any partition.
 *
 * @param partition the partition number, or -1 for none
 * @param orderingKey messages with the same key go to the same partition; null for none
 */
public record PartitionSelector(int partition, @Nullable String orderingKey) {

  /** Lets the client choose any partition. */
  public static final PartitionSelector ANYWHERE = new PartitionSelector(-1, null);

  /** Selects the partition with this number, counted from 0. */
  public static PartitionSelector at(int partition) {
    return new PartitionSelector(partition, null);
  }

  /** Selects the partition by the hash of this key. */
  public static PartitionSelector by(String orderingKey) {
    return new PartitionSelector(-1, orderingKey);
  }

  boolean isAnyPartition() {
    return partition < 0 && orderingKey == null;
  }

  /**
   * Returns the partition number, given the partition count. Must not be called if {@link
   * #isAnyPartition}.
   */
  int select(int partitions) {
    if (partition >= partitions) {
      throw new DriverException(
          DriverErrorCode.BAD_MESSAGE,
          ("the message is addressed to partition %s, but the queue has only %s, numbered"
                  + " from 0")
              .formatted(partition, partitions));
    }
    return partition >= 0
        ? partition
        : Math.floorMod(String.valueOf(orderingKey).hashCode(), partitions);
  }
}
