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
 * Checks one operator's permissions on stream applications. Denied input topics apply, because the reason why a task is parked may quote an input.
 */
record CheckedStreamDesk(StreamDesk desk, Access access) implements StreamDesk {

  @Override
  public List<StreamApplication> list() {
    access.requireRole(Role.LOOK, "see stream applications");
    return access.allowed(desk.list(), it -> denial(it, Access.READ));
  }

  @Override
  public Optional<StreamApplication> find(String application) {
    access.requireRole(Role.LOOK, "see stream applications");
    Optional<StreamApplication> found = desk.find(application);
    access.refuse(found.flatMap(it -> denial(it, Access.READ)));
    return found;
  }

  @Override
  public List<TaskName> resume(String application, String task, boolean skip) {
    requireToChange(application, "resume tasks of stream applications");
    return access.asAuthor(() -> desk.resume(application, task, skip));
  }

  @Override
  public boolean reset(String application) {
    requireToChange(application, "reset stream applications");
    return access.asAuthor(() -> desk.reset(application));
  }

  private void requireToChange(String application, String what) {
    access.requireRole(Role.OPERATE, what);
    access.refuse(desk.find(application).flatMap(it -> denial(it, Access.SUB_OR_UPDATE)));
  }

  private Optional<String> denial(StreamApplication application, Set<Action> anyOf) {
    return Stream.concat(
            Stream.of(Resource.group(application.name())),
            application.row().everyInput().stream().map(Resource::topic))
        .flatMap(thing -> access.denial(thing, anyOf).stream())
        .findFirst();
  }
}
