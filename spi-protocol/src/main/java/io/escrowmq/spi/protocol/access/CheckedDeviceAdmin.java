package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.audit.AuditLog.Query;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.devices.DeviceSession;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Optional;

/**
 * Checks one caller's permissions on device sessions. Sessions expose names and statistics, never
 * messages.
 */
record CheckedDeviceAdmin(DeviceDesk admin, PermissionChecker permissionChecker)
    implements DeviceDesk {

  @Override
  public Page list(Query query) {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return admin.list(query);
  }

  @Override
  public Optional<DeviceSession> find(String user, String clientId) {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return admin.find(user, clientId);
  }

  /**
   * Ends a session, which discards its pending messages of any topic. The call is therefore
   * rejected if the caller has an ACL entry that denies a topic or device path.
   */
  @Override
  public boolean end(String user, String clientId) {
    permissionChecker.requireRole(Role.OPERATE, "end the session of a device");
    if (permissionChecker.user().isDeniedPaths()) {
      throw permissionChecker.rejection(
          ("user %s may not end the session of a device: a session may subscribe to any"
                  + " topic, and an ACL entry denies the user access to some topics")
              .formatted(permissionChecker.user().name()));
    }
    return permissionChecker.asAuthor(() -> admin.end(user, clientId));
  }

  @Override
  public List<DeviceTrouble> troubles() {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return admin.troubles();
  }

  @Override
  public RetainedPage listRetained(String filter, String after, int limit) {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return admin.listRetained(filter, after, limit);
  }

  /**
   * Deletes retained messages. A filter may match any path, so the call is rejected if the caller
   * has an ACL entry that denies a topic or device path.
   */
  @Override
  public long deleteRetained(String filter) {
    permissionChecker.requireRole(Role.OPERATE, "delete retained messages");
    if (permissionChecker.user().isDeniedPaths()) {
      throw permissionChecker.rejection(
          "user %s may not delete retained messages: an ACL entry denies the user access to some topics"
              .formatted(permissionChecker.user().name()));
    }
    return permissionChecker.asAuthor(() -> admin.deleteRetained(filter));
  }
}
