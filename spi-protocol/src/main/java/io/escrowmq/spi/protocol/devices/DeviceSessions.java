package io.escrowmq.spi.protocol.devices;

import io.escrowmq.spi.storage.Mutation;
import java.util.List;
import java.util.Optional;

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
}
