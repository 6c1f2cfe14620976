package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.messages.MaskedCopy;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.streams.StreamApplication;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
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
    return permissionChecker
        .filterAllowed(admin.list(), it -> denial(it, PermissionChecker.READ))
        .stream()
        .map(this::asReadable)
        .toList();
  }

  @Override
  public Optional<StreamApplication> find(String application) {
    permissionChecker.requireRole(Role.LOOK, "view stream applications");
    Optional<StreamApplication> found = admin.find(application);
    permissionChecker.throwIfRejected(found.flatMap(it -> denial(it, PermissionChecker.READ)));
    return found.map(this::asReadable);
  }

  private StreamApplication asReadable(StreamApplication all) {
    if (permissionChecker.bodies().showsErrors(List.copyOf(all.row().everyInput()))) {
      return all;
    }
    List<StreamApplication.Task> tasks =
        all.tasks().stream()
            .map(it -> new StreamApplication.Task(withoutError(it.row()), it.owner()))
            .toList();
    return new StreamApplication(
        all.row(),
        all.instances(),
        tasks,
        all.backlogs(),
        all.limits(),
        all.refusal(),
        all.stall());
  }

  /**
   * In a partition, the origin is withheld too: a timer's origin names its key, which comes from a
   * body.
   */
  private static TaskRow withoutError(TaskRow row) {
    String notice = MaskedCopy.WITHHELD_TEXT;
    Optional<TaskRow.Stop> stop =
        row.stop()
            .map(it ->
                new TaskRow.Stop(
                    it.step(), row.name().isPartition() ? notice : it.origin(), notice, it.atMs()));
    return new TaskRow(
        row.name(), row.epoch(), row.commit(), row.progress(), row.counts(), row.size(), stop, "");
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
