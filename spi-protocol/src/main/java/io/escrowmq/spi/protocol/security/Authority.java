package io.escrowmq.spi.protocol.security;

import java.util.Optional;

/**
 * The authentication and authorization service, which provides the users and their ACLs.
 * Thread-safe.
 */
public interface Authority {

  /**
   * Whether authentication is enabled. If not, every operation is allowed. Does not change while
   * the server runs.
   */
  boolean enforced();

  /**
   * Whether a manual decision about a transaction requires two operators, in which case users with
   * the role SETTLE may not act as producers of transactions. Does not change while the server
   * runs.
   */
  boolean fourEyes();

  /**
   * Returns the named user if that user may currently log in. The name may also be a {@link
   * Principal#certificateLogin}. Served from memory and safe on an event loop.
   */
  Optional<Principal> principal(String name);

  /**
   * Throws if the caller lacks any of these permissions. For operations that a protocol performs
   * itself, such as sending a request to a client. See {@link
   * io.escrowmq.spi.protocol.BrokerServices#as}; without a caller, or if authentication is
   * disabled, everything is allowed.
   */
  default void require(Need... needs) {}

  /** Whether {@link #require} would pass. A missing permission is not recorded as a refusal. */
  default boolean allows(Need need) {
    return true;
  }

  /** Like {@link #require}, but checks a role. */
  default void requireRole(Role role) {}

  /**
   * Returns an external principal with the current ACL entries of its name and its groups. Served
   * from memory.
   */
  default Principal withEntries(Principal external) {
    return external;
  }

  /** The caller's access to message bodies. */
  default BodyAccess bodies() {
    return BodyAccess.UNRESTRICTED;
  }

  /** User administration. */
  Users users();

  /** Access control list administration. */
  Acls acls();
}
