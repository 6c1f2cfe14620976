package io.escrowmq.spi.protocol.devices;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The sessions that a protocol has, for {@link DeviceDesk}. Thread-safe; blocks. */
public interface DeviceSessions {

  /** As {@link DeviceDesk#list}. */
  DeviceDesk.Page list(DeviceDesk.Query query);

  /** As {@link DeviceDesk#find}. */
  Optional<DeviceSession> find(String user, String clientId);

  /**
   * As {@link DeviceDesk#end}.
   *
   * @param record for the audit log; written with the end
   */
  boolean end(String user, String clientId, Mutation.Put record);

  /** As {@link DeviceDesk#troubles}. */
  List<DeviceTrouble> troubles();

  /**
   * For those of the queues that sessions read: the lowest offset that one of them still needs, or
   * {@link Long#MAX_VALUE}. A full disk deletes nothing from there on.
   */
  default Map<QueueId, Long> readUntil(Set<QueueId> queues) {
    return Map.of();
  }
}
