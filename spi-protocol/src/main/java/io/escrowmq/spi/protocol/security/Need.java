package io.escrowmq.spi.protocol.security;

import java.util.Set;

/**
 * A required permission: the caller must be allowed at least one of these actions on a resource.
 *
 * @param anyOf never {@link Action#ALL}
 */
public record Need(Resource resource, Set<Action> anyOf) {

  /** Creates the permission for exactly one action on a resource. */
  public Need(Resource resource, Action action) {
    this(resource, Set.of(action));
  }
}
