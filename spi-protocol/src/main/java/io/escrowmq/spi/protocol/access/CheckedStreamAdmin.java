package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.streams.StreamApplication;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.stream.coordinator.TaskName;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks one operator's permissions on stream applications. An ACL entry that denies an input topic
 * also denies access to the application, because the error of a parked task may quote the input.
 */
record CheckedStreamAdmin(StreamDesk admin, PermissionChecker permissionChecker)
    implements StreamDesk {

  @Override
  public List<StreamApplication> list() {
    permissionChecker.requireRole(Role.LOOK, "view stream applications");
    return permissionChecker.filterAllowed(admin.list(), it -> denial(it, PermissionChecker.READ));
  }

  @Override
  public Optional<StreamApplication> find(String application) {
    permissionChecker.requireRole(Role.LOOK, "view stream applications");
    Optional<StreamApplication> found = admin.find(application);
    permissionChecker.throwIfRejected(found.flatMap(it -> denial(it, PermissionChecker.READ)));
    return found;
  }

  @Override
  public List<TaskName> resume(String application, String task, boolean skip) {
    requireToChange(application, "resume tasks of stream applications");
    return permissionChecker.asAuthor(() -> admin.resume(application, task, skip));
  }

  @Override
  public boolean reset(String application) {
    requireToChange(application, "reset stream applications");
    return permissionChecker.asAuthor(() -> admin.reset(application));
  }

  private void requireToChange(String application, String operation) {
    permissionChecker.requireRole(Role.OPERATE, operation);
    permissionChecker.throwIfRejected(
        admin.find(application).flatMap(it -> denial(it, PermissionChecker.SUB_OR_UPDATE)));
  }

  private Optional<String> denial(StreamApplication application, Set<Action> anyOf) {
    return Stream.concat(
            Stream.of(Resource.group(application.name())),
            application.row().everyInput().stream().map(Resource::topic))
        .flatMap(resource -> permissionChecker.denial(resource, anyOf).stream())
        .findFirst();
  }
}
