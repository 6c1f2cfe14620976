package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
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
    return !anonymous.authority().enforced() || caller.now(anonymous.authority()).isPresent();
  }

  /** Throws unless the caller may publish to the path. */
  public void requireToPublish(Caller caller, String path) {
    if (anonymous.authority().enforced()) {
      anonymous.forCaller(caller).require(DevicePaths.resourceOf(path), PermissionChecker.PUB);
    }
  }

  /**
   * Throws unless the caller may read the part of the filter before the first wildcard. If that
   * part is empty, the caller must be allowed to read at least one resource. Each message must also
   * pass {@link #mayRead}.
   */
  public void requireToSubscribe(Caller caller, String filter) {
    if (!anonymous.authority().enforced()) {
      return;
    }
    PermissionChecker permissionChecker = anonymous.forCaller(caller);
    if (!DevicePaths.isAboutAllTopics(filter)) {
      permissionChecker.require(
          DevicePaths.resourceOf(DevicePaths.literalOf(filter)), PermissionChecker.SUB);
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
    Need need = new Need(DevicePaths.resourceOf(path), PermissionChecker.SUB);
    return caller
        .now(anonymous.authority())
        .filter(user -> user.refusal(need, caller.address()).isEmpty())
        .isPresent();
  }

  /**
   * Throws unless the caller may join a group that receives the filter's matches in one topic. A
   * member cannot skip a message, so the caller needs permission on the group, the topic and every
   * path that the filter matches.
   */
  public void requireToShare(Caller caller, String filter, String group) {
    if (anonymous.authority().enforced()) {
      PermissionChecker permissionChecker = anonymous.forCaller(caller);
      Optional<String> refusal =
          refusalToShare(permissionChecker.user(), caller.address(), filter, group);
      if (refusal.isPresent()) {
        throw permissionChecker.rejection(refusal.get());
      }
    }
  }

  /** Whether {@link #requireToShare} would succeed. */
  public boolean mayShare(Caller caller, String filter, String group) {
    return !anonymous.authority().enforced()
        || caller
            .now(anonymous.authority())
            .filter(user -> refusalToShare(user, caller.address(), filter, group).isEmpty())
            .isPresent();
  }

  private static Optional<String> refusalToShare(
      Principal user, InetAddress from, String filter, String group) {
    String topic = DevicePaths.topicOf(filter);
    return user.refusal(new Need(Resource.topic(topic), PermissionChecker.SUB), from)
        .or(() -> user.refusal(new Need(Resource.group(group), PermissionChecker.SUB), from))
        .or(() ->
            user.deniedTopics().stream()
                .filter(denied -> denied.name().startsWith(topic + "/"))
                .map(denied -> DevicePaths.resourceOf(closestPath(filter, denied)))
                .flatMap(path -> user.refusal(new Need(path, PermissionChecker.SUB), from).stream())
                .findFirst()
                .map(why ->
                    why
                        + ". A member of a shared subscription needs permission on every path that"
                        + " the filter matches"));
  }

  /**
   * Fills the filter's wildcards from a pattern. If the pattern denies any path of the filter, the
   * pattern also denies the returned path. A remaining + stands for a level that no entry names.
   */
  private static String closestPath(String filter, ResourcePattern pattern) {
    boolean open = pattern.match() == ResourcePattern.Match.PREFIXED;
    List<String> named = DevicePaths.levels(pattern.name() + (open ? DevicePaths.ONE : ""));
    List<String> path = new ArrayList<>();
    for (String level : DevicePaths.levels(filter)) {
      List<String> rest = named.subList(Math.min(path.size(), named.size()), named.size());
      if (level.equals(DevicePaths.ALL)) {
        path.addAll(rest);
      } else {
        path.add(level.equals(DevicePaths.ONE) && !rest.isEmpty() ? rest.getFirst() : level);
      }
    }
    return String.join("/", path);
  }
}
