package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.PathPermissions;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import java.util.Optional;

/**
 * Checks callers' current permissions on device paths. Everything is allowed if authentication is
 * disabled. Thread-safe; served from memory.
 */
public final class PathRights {

  private final PermissionChecker anonymous;

  /** Creates a checker for a broker's users. */
  public PathRights(BrokerServices broker) {
    this(broker.authority(), broker.identity().cluster());
  }

  /** Creates a checker for a broker that is still being assembled. */
  public PathRights(Authority authority, String cluster) {
    this.anonymous = new PermissionChecker(authority, Caller.NOBODY, Resource.cluster(cluster));
  }

  /** Returns false once the caller's user is deleted or disabled, or its secret has changed. */
  public boolean isKnown(Caller caller) {
    return !anonymous.authority().enforced()
        || caller.currentPrincipal(anonymous.authority()).isPresent();
  }

  /** Throws unless the caller may publish to the path. */
  public void requireToPublish(Caller caller, String path) {
    if (anonymous.authority().enforced()) {
      PermissionChecker permissionChecker = anonymous.forCaller(caller);
      permissionChecker.throwIfRejected(
          onPaths(permissionChecker.user(), caller).refusal(path, Action.PUB));
    }
  }

  /**
   * Throws unless the caller may subscribe to the filter. The caller needs the Sub permission on
   * the part of the filter before the first wildcard or, if the filter starts with a wildcard, on
   * at least one resource. An ACL entry with a wildcard or placeholder also suffices if the entry
   * allows at least one path that the filter matches. Each delivered message must still pass {@link
   * #mayRead}.
   */
  public void requireToSubscribe(Caller caller, String filter) {
    if (!anonymous.authority().enforced()) {
      return;
    }
    PermissionChecker permissionChecker = anonymous.forCaller(caller);
    PathPermissions paths = onPaths(permissionChecker.user(), caller);
    String literal = DevicePaths.literalOf(filter);
    if (literal.equals(filter)) {
      permissionChecker.throwIfRejected(paths.refusal(filter, Action.SUB));
    } else if (!DevicePaths.startsWithWildcard(filter)) {
      if (!paths.mayReadSome(filter)) {
        permissionChecker.require(DevicePaths.resourceOf(literal), PermissionChecker.SUB);
      }
    } else if (!permissionChecker.user().mayAnywhere(Action.SUB)) {
      throw permissionChecker.rejection(
          "user " + permissionChecker.user().name() + " may not Sub any topic");
    }
  }

  /** Whether the caller may receive a message with this path. */
  public boolean mayRead(Caller caller, String path) {
    if (!anonymous.authority().enforced()) {
      return true;
    }
    return caller
        .currentPrincipal(anonymous.authority())
        .filter(user -> onPaths(user, caller).refusal(path, Action.SUB).isEmpty())
        .isPresent();
  }

  /**
   * Throws unless the caller may join a shared subscription: a consumer group that receives the
   * filter's matches in one topic. A member cannot skip a message, so the caller needs permission
   * on the group and on every path that the filter matches.
   */
  public void requireToShare(Caller caller, String filter, String group) {
    if (anonymous.authority().enforced()) {
      PermissionChecker permissionChecker = anonymous.forCaller(caller);
      permissionChecker.throwIfRejected(
          refusalToShare(permissionChecker.user(), caller, filter, group));
    }
  }

  /** Throws unless the caller may consume as a member of the group, whatever the topic. */
  public void requireGroup(Caller caller, String group) {
    if (anonymous.authority().enforced()) {
      anonymous.forCaller(caller).requireGroup(group, PermissionChecker.SUB);
    }
  }

  /** Whether {@link #requireToShare} would succeed. */
  public boolean mayShare(Caller caller, String filter, String group) {
    return !anonymous.authority().enforced()
        || caller
            .currentPrincipal(anonymous.authority())
            .filter(user -> refusalToShare(user, caller, filter, group).isEmpty())
            .isPresent();
  }

  private static Optional<String> refusalToShare(
      Principal user, Caller caller, String filter, String group) {
    return onPaths(user, caller)
        .refusalToReadAll(filter)
        .map(why ->
            why
                + ". A member of a shared subscription needs permission on every path that the"
                + " filter matches")
        .or(() ->
            user.refusal(new Need(Resource.group(group), PermissionChecker.SUB), caller.address()));
  }

  private static PathPermissions onPaths(Principal user, Caller caller) {
    return user.onPaths(caller.address(), caller.clientId());
  }
}
