package io.escrowmq.spi.storage;

import java.util.Map;
import java.util.OptionalLong;

/**
 * The space that a store uses and has left. A value is empty if the engine cannot measure it.
 *
 * @param usedBytes the size of the store; needed for the warning that the size limit will delete
 *     unread messages
 * @param freeBytes the space that is still available to the store
 * @param diskBytes the size of the store's file system
 * @param diskUsedPercent how full that file system is, from 0 to 100; needed to stop compaction
 *     before it takes the space that a full store reserves for transaction decisions
 */
public record StorageUsage(
    OptionalLong usedBytes,
    OptionalLong freeBytes,
    OptionalLong diskBytes,
    OptionalLong diskUsedPercent) {

  /** The name of {@link #usedBytes} in {@link Maintenance#statistics}. */
  public static final String USED_BYTES = "used-bytes";

  /** The name of {@link #freeBytes} in {@link Maintenance#statistics}. */
  public static final String FREE_BYTES = "free-bytes";

  /** The name of {@link #diskBytes} in {@link Maintenance#statistics}. */
  public static final String DISK_BYTES = "disk-bytes";

  /** The name of {@link #diskUsedPercent} in {@link Maintenance#statistics}. */
  public static final String DISK_USED_PERCENT = "disk-used-percent";

  /** The usage of a store that measures nothing. */
  public static final StorageUsage UNKNOWN = fromStatistics(Map.of());

  /** Reads the usage from an engine's statistics. */
  public static StorageUsage fromStatistics(Map<String, Long> statistics) {
    return new StorageUsage(
        value(statistics, USED_BYTES), value(statistics, FREE_BYTES),
        value(statistics, DISK_BYTES), value(statistics, DISK_USED_PERCENT));
  }

  /** Adds the measured values to an engine's statistics. */
  public void addTo(Map<String, Long> statistics) {
    usedBytes.ifPresent(value -> statistics.put(USED_BYTES, value));
    freeBytes.ifPresent(value -> statistics.put(FREE_BYTES, value));
    diskBytes.ifPresent(value -> statistics.put(DISK_BYTES, value));
    diskUsedPercent.ifPresent(value -> statistics.put(DISK_USED_PERCENT, value));
  }

  private static OptionalLong value(Map<String, Long> statistics, String name) {
    Long value = statistics.get(name);
    return value == null ? OptionalLong.empty() : OptionalLong.of(value);
  }
}
