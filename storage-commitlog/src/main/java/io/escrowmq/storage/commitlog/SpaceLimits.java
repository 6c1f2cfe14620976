package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.StorageSettings;

/**
 * The settings that determine a store's disk space.
 *
 * @param firstSegmentBytes the size of the first segment
 * @param segmentBytes the size of the largest segment
 * @param refusePercent the disk use at which messages are rejected
 */
public record SpaceLimits(long firstSegmentBytes, long segmentBytes, int refusePercent) {
  /** Returns the limits of a store with these settings, without opening the store. */
  public static SpaceLimits of(StorageSettings settings) {
    CommitLogOptions options = CommitLogOptions.of(settings.options(), settings.retention());
    return new SpaceLimits(
        options.firstSegmentBytes(),
        options.segmentBytes(),
        Math.min(options.disk().refuseSegmentPercent(), options.disk().readOnlyPercent()));
  }
}
