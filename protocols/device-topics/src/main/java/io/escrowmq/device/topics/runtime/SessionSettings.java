package io.escrowmq.device.topics.runtime;

import io.escrowmq.spi.protocol.devices.DeviceQuota;

/**
 * The settings for the sessions of one protocol.
 *
 * @param maxStoredPerUser the maximum number of persistent sessions per user. Only one protocol of
 *     a broker can have persistent sessions and wills; the others use {@link #TRANSIENT}
 * @param maxFilters the maximum number of filters in a session
 * @param filterMemory the heap, in bytes, for the filters of all connected sessions
 * @param sharedFromOldest whether a new shared subscription begins at the oldest message
 * @param clientEvents whether connects and disconnects are published
 */
public record SessionSettings(
    int maxStoredPerUser,
    DeviceQuota.Limit maxFilters,
    DeviceQuota.Limit filterMemory,
    DeviceQuota.Limit filterMemoryPerUser,
    boolean sharedFromOldest,
    boolean clientEvents) {
  private static final DeviceQuota.Limit NONE = new DeviceQuota.Limit("", Long.MAX_VALUE);

  /**
   * For a protocol whose sessions end with their connections, and that limits its sessions itself.
   */
  public static final SessionSettings TRANSIENT =
      new SessionSettings(0, NONE, NONE, NONE, false, false);
}
