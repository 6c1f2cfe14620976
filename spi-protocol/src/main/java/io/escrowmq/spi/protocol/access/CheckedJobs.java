package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.jobs.JobAdmin;
import io.escrowmq.spi.protocol.jobs.JobControl;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Checks one caller's permissions on SQL jobs. A job is protected by the permissions on the
 * consumer group of the same name. An ACL entry that denies an input topic also denies access to
 * the job, because the job's errors may quote its input.
 */
record CheckedJobs(JobAdmin jobs, PermissionChecker permissionChecker) implements JobAdmin {
  private static final Set<Action> VIEW =
      Set.of(Action.GET, Action.SUB, Action.CREATE, Action.UPDATE, Action.DELETE);

  @Override
  public List<StoredJob> list() {
    Principal _ = permissionChecker.user();
    List<StoredJob> visible =
        jobs.list().stream()
            .filter(job -> permissionChecker.allows(new Need(Resource.group(job.name()), VIEW)))
            .toList();
    return permissionChecker.filterAllowed(visible, job -> denial(job, PermissionChecker.READ));
  }

  @Override
  public Optional<StoredJob> find(String name) {
    permissionChecker.requireGroup(name, VIEW);
    Optional<StoredJob> found = jobs.find(name);
    permissionChecker.throwIfRejected(found.flatMap(job -> denial(job, PermissionChecker.READ)));
    return found;
  }

  @Override
  public void validate(StoredJob job) {
    requireToChange(
        job.name(),
        jobs.find(job.name()).isPresent() ? PermissionChecker.UPDATE : PermissionChecker.CREATE);
    if (!job.owner().equals(permissionChecker.user().name())) {
      permissionChecker.requireRole(Role.ADMIN, "apply a job as another user");
      permissionChecker.throwIfRejected(denial(job, PermissionChecker.READ));
      if (permissionChecker
          .authority()
          .principal(job.owner())
          .filter(Principal::superUser)
          .isPresent()) {
        permissionChecker.requireSuperUser("apply a job as a super user");
      }
    }
    jobs.validate(job);
  }

  @Override
  public void put(StoredJob job) {
    validate(job);
    permissionChecker.runAsAuthor(() -> jobs.put(job));
  }

  @Override
  public void control(String name, UnaryOperator<JobControl> change) {
    // The Create permission is enough for the owner to unpause a new job. With several brokers, a
    // job is created paused, and unpausing the job completes the creation.
    boolean completesCreation =
        jobs.find(name)
            .filter(job ->
                job.version() == 1
                    && job.control().paused()
                    && job.owner().equals(permissionChecker.user().name()))
            .filter(job -> change.apply(job.control()).equals(job.control().withPaused(false)))
            .isPresent();
    requireToChange(
        name, completesCreation ? PermissionChecker.CREATE_OR_UPDATE : PermissionChecker.UPDATE);
    permissionChecker.runAsAuthor(() -> jobs.control(name, change));
  }

  @Override
  public void prepareRemoval(String name) {
    requireToChange(name, PermissionChecker.DELETE);
    permissionChecker.runAsAuthor(() -> jobs.prepareRemoval(name));
  }

  @Override
  public void remove(String name) {
    requireToChange(name, PermissionChecker.DELETE);
    permissionChecker.runAsAuthor(() -> jobs.remove(name));
  }

  private void requireToChange(String name, Set<Action> anyOf) {
    permissionChecker.requireGroup(name, anyOf);
    permissionChecker.throwIfRejected(
        jobs.find(name).flatMap(job -> denial(job, PermissionChecker.SUB_OR_UPDATE)));
  }

  private Optional<String> denial(StoredJob job, Set<Action> anyOf) {
    return job.plan().topicsRead().stream()
        .flatMap(topic -> permissionChecker.denial(Resource.topic(topic), anyOf).stream())
        .findFirst();
  }
}
