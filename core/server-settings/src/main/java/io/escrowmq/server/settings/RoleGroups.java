package io.escrowmq.server.settings;

import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The LDAP or OpenID Connect groups whose members have each operator role. Semicolons separate the
 * groups, because distinguished names contain commas.
 */
public record RoleGroups(
    @Nullable String look,
    @Nullable String operate,
    @Nullable String settle,
    @Nullable String admin) {

  /**
   * Returns the groups listed for exactly this role, without the groups of higher roles that
   * include it.
   */
  public List<String> of(Role role) {
    String groups =
        switch (role) {
          case LOOK -> look;
          case OPERATE -> operate;
          case SETTLE -> settle;
          case ADMIN -> admin;
        };
    return ListSetting.split(groups, ";");
  }

  /** Whether no group grants any role. */
  boolean isEmpty() {
    return of(Role.LOOK).isEmpty() && of(Role.OPERATE).isEmpty() && !grantsSettle();
  }

  /** Whether any group has SETTLE or ADMIN, the roles that may commit or roll back transactions. */
  boolean grantsSettle() {
    return !of(Role.SETTLE).isEmpty() || !of(Role.ADMIN).isEmpty();
  }
}
