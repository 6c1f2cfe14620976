package io.escrowmq.spi.protocol.security;

import java.util.List;
import java.util.Optional;

/**
 * Administration of access control lists. Blocking; errors are reported like those of the other
 * broker services. The calling code must already have authorized the caller. Changes are durable
 * when a method returns, and apply to every later request.
 */
public interface Acls {

  /** Returns a user's list. */
  Optional<Acl> find(String user);

  /** Returns all lists, ordered by user name. */
  List<Acl> list();

  /**
   * Replaces the user's list; an empty list deletes it. Rejected as an invalid parameter if the
   * user does not exist or the list is too long.
   */
  void put(Acl acl);
}
