package io.escrowmq.spi.protocol.security;

import java.util.EnumSet;
import java.util.Set;

/**
 * An operator role, which applies to resources of any name. A role has the lowest precedence: a
 * matching entry in the user's access control list overrides the role. No role allows a user to
 * produce transactions or to consume.
 */
public enum Role {
  /** Views everything, including messages. Implied by every other role. */
  LOOK,
  /** Changes topics, groups, offsets and dead letters, and sends messages manually. */
  OPERATE,
  /** Decides transactions and changes check-back rules. */
  SETTLE,
  /** Manages users and permissions. Implies LOOK, OPERATE and SETTLE. */
  ADMIN,
  /** Like {@link #OPERATE}, but sees no message bodies unless the user also has another role. */
  MAINTAIN,
  /** Sees masked fields in a request that gives a reason. No other role implies this one. */
  UNMASK;

  /** Whether the role allows the action on every topic, group and cluster. */
  boolean allows(Action action) {
    return switch (action) {
      case GET, LIST -> true;
      case CREATE, UPDATE, DELETE -> this == OPERATE || this == ADMIN;
      case PUB, SUB, ALL -> false;
    };
  }

  /** Returns these roles plus the roles that they imply. */
  public static Set<Role> withImplied(Set<Role> roles) {

    EnumSet<Role> all = EnumSet.noneOf(Role.class);
    all.addAll(roles);
    if (all.contains(ADMIN)) {
      all.remove(MAINTAIN);
      all.addAll(EnumSet.of(OPERATE, SETTLE));
    }
    if (all.contains(MAINTAIN)) {
      all.add(OPERATE);
    }
    if (!all.isEmpty()) {
      all.add(LOOK);
    }
    return all;
  }
}
