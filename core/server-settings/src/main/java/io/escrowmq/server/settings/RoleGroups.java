package io.escrowmq.server.settings;

import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The LDAP or OpenID Connect groups whose members have each operator role. Semicolons separate the
 * groups, because distinguished names contain commas.
 */
public record RoleGroups(
    @Nullable String look,
    @Nullable String operate,
    @Nullable String settle,
    @Nullable String admin,
    @Nullable String maintain,
    @Nullable String unmask) {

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
          case MAINTAIN -> maintain;
          case UNMASK -> unmask;
        };
    return ListSetting.split(groups, ";");
  }

  /** Whether no group grants any role. */
  boolean isEmpty() {
    return Stream.of(Role.values()).allMatch(role -> of(role).isEmpty());
  }

  /** Whether any group has SETTLE or ADMIN, the roles that may commit or roll back transactions. */
  boolean grantsSettle() {
    return !of(Role.SETTLE).isEmpty() || !of(Role.ADMIN).isEmpty();
  }
}
