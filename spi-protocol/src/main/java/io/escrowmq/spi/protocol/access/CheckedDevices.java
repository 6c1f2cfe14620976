package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.devices.DeviceSession;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Optional;

/** Sessions of devices for one caller. They show names and figures, never a message. */
record CheckedDevices(DeviceDesk desk, Access access) implements DeviceDesk {

  @Override
  public Page list(Query query) {
    access.requireCluster(Access.LIST);
    return desk.list(query);
  }

  @Override
  public Optional<DeviceSession> find(String user, String clientId) {
    access.requireCluster(Access.LIST);
    return desk.find(user, clientId);
  }

  /** What waits for the session is lost to it, so an entry that denies a topic counts. */
  @Override
  public boolean end(String user, String clientId) {
    access.requireRole(Role.OPERATE, "end the session of a device");
    if (access.isDeniedTopics()) {
      throw access.refused(
          ("user %s may not end the session of a device: it may be about any topic, and an entry"
                  + " denies it some")
              .formatted(access.user().name()));
    }
    return access.asAuthor(() -> desk.end(user, clientId));
  }

  @Override
  public List<DeviceTrouble> troubles() {
    access.requireCluster(Access.LIST);
    return desk.troubles();
  }
}
