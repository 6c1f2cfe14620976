package io.escrowmq.spi.protocol.security;

import java.util.Optional;

/** Knows who may log in and what they may do. Thread-safe. */
public interface Authority {

  /**
   * False: nobody is asked who they are, and everybody may do everything. Does not change while the
   * server runs.
   */
  boolean enforced();

  /**
   * True: a decision by hand about a transaction takes two super users, so none of them may act as
   * its producer. Does not change while the server runs.
   */
  boolean fourEyes();

  /** The user of this name if it may log in now. From memory: safe on an event loop. */
  Optional<Principal> principal(String name);

  /**
   * Refuses a caller that lacks one of these rights: for what a protocol does by itself, such as
   * asking a client something. See {@link io.escrowmq.spi.protocol.BrokerServices#as}; without a
   * caller, and where nobody is asked, everything is allowed.
   */
  default void require(Need... needs) {}

  /**
   * Refuses a caller that is not a super user, as {@link #require} does.
   *
   * @deprecated use {@link #requireRole} or {@link #require}; super users pass both checks
   */
  @Deprecated
  default void requireSuperUser() {}

  /** Refuses a caller that lacks a role, as {@link #require} does. */
  default void requireRole(Role role) {}

  /** Who may log in. */
  Users users();

  /** What they may do. */
  Acls acls();
}
