package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.security.Users;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Checks one caller's permissions on users. A caller that can change users could grant itself any
 * permission, so only administrators may change users and see secrets.
 */
record CheckedUsers(Users users, PermissionChecker permissionChecker) implements Users {

  private void requireAdministrator() {
    permissionChecker.requireRole(Role.ADMIN, "change users");
  }

  @Override
  public Optional<User> find(String name) {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return users.find(name).map(permissionChecker::redactUnlessAdmin);
  }

  @Override
  public List<User> list() {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return users.list().stream().map(permissionChecker::redactUnlessAdmin).toList();
  }

  @Override
  public void create(User user) {
    requireAdministrator();
    users.create(user);
  }

  @Override
  public void change(User user) {
    requireAdministrator();
    users.change(user);
  }

  @Override
  public User update(String name, UnaryOperator<User> change) {
    requireAdministrator();
    return users.update(name, change);
  }

  @Override
  public void delete(String name) {
    requireAdministrator();
    users.delete(name);
  }
}
