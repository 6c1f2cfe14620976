package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.security.Acls;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.BodyAccess;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Users;
import java.util.Optional;

/**
 * Checks one caller's permissions on users and ACLs. Principal lookups are unchecked, because
 * protocols need them for authentication.
 */
record CheckedAuthority(Authority authority, PermissionChecker permissionChecker)
    implements Authority {

  @Override
  public boolean enforced() {
    return authority.enforced();
  }

  @Override
  public boolean fourEyes() {
    return authority.fourEyes();
  }

  @Override
  public Optional<Principal> principal(String name) {
    return authority.principal(name);
  }

  @Override
  public void require(Need... needs) {
    for (Need need : needs) {
      permissionChecker.require(need);
    }
  }

  @Override
  public boolean allows(Need need) {
    return permissionChecker.allows(need);
  }

  @Override
  public void requireRole(Role role) {
    permissionChecker.requireRole(role, "perform this operation");
  }

  @Override
  public Users users() {
    return new CheckedUsers(authority.users(), permissionChecker);
  }

  @Override
  public Acls acls() {
    return new CheckedAcls(authority.acls(), permissionChecker);
  }

  @Override
  public Principal withEntries(Principal external) {
    return authority.withEntries(external);
  }

  @Override
  public BodyAccess bodies() {
    return permissionChecker.bodies();
  }
}
