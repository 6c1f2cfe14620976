package io.escrowmq.device.topics;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.devices.DeviceQuota;
import java.util.Optional;

/**
 * Counts the heap that the filters of connected sessions take, for each user and in total.
 * Thread-safe.
 */
record FilterMemory(DeviceQuota quota) {
  /**
   * Charges the bytes to the session's user. If that would exceed a limit, charges nothing and
   * returns the error for the client.
   */
  Optional<BrokerException> reserve(ConnectedSession session, long bytes) {
    return quota
        .tryAdd(session.identity.key().user(), bytes)
        .map(limit ->
            new BrokerException(
                ErrorCode.THROTTLED,
                "the filters of connected clients would exceed %s (%s bytes)"
                    .formatted(limit.setting(), limit.value()),
                "Use fewer filters, or raise that setting."));
  }

  void release(ConnectedSession session, long bytes) {
    quota.add(session.identity.key().user(), -bytes);
  }
}
