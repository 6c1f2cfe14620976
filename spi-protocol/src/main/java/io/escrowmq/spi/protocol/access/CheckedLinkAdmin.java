package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.links.LinkAdmin;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Checks one operator's permissions on links. A status contains no message contents. */
record CheckedLinkAdmin(LinkAdmin admin, PermissionChecker permissionChecker) implements LinkAdmin {

  @Override
  public List<LinkStatus> list() {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return admin.list();
  }

  @Override
  public Optional<LinkStatus> find(String site) {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return admin.find(site);
  }

  @Override
  public void register(String site) {
    run("add a site", () -> admin.register(site));
  }

  @Override
  public void skip(String site, LinkStatus.QueueStatus queue) {
    run("skip a message of a link", () -> admin.skip(site, queue));
  }

  @Override
  public boolean resume(String site, long fromMs) {
    return change("resume a link", () -> admin.resume(site, fromMs));
  }

  @Override
  public boolean remove(String site, boolean forget) {
    return change("remove a site", () -> admin.remove(site, forget));
  }

  @Override
  public boolean release(String topic) {
    return change("release a topic", () -> admin.release(topic));
  }

  private void run(String operation, Runnable action) {
    boolean _ =
        change(
            operation,
            () -> {
              action.run();
              return true;
            });
  }

  private <T> T change(String operation, Supplier<T> action) {
    permissionChecker.requireRole(Role.OPERATE, operation);
    if (permissionChecker.hasDeniedTopics()) {
      throw permissionChecker.rejection(
          ("user %s may not %s: a link may copy any topic, and an ACL entry denies the user"
                  + " access to some topics")
              .formatted(permissionChecker.user().name(), operation));
    }
    return permissionChecker.asAuthor(action);
  }
}
