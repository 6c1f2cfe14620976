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
 * Checks callers' current permissions on device paths. Everything is allowed if authentication is disabled. Thread-safe; served from memory.
 */
public final class PathRights {

  private final Access nobody;

  /**
   * Creates a checker for a broker's users.
   */
  public PathRights(BrokerServices broker) {
    this(broker.authority(), broker.identity().cluster());
  }

  /**
   * Creates a checker for a broker that is still being assembled.
   */
  public PathRights(Authority authority, String cluster) {
    this.nobody = new Access(authority, Caller.NOBODY, Resource.cluster(cluster));
  }

  /**
   * Returns false once the caller's user is deleted or disabled, or its secret has changed.
   */
  public boolean isKnown(Caller caller) {
    return !nobody.authority().enforced() || caller.now(nobody.authority()).isPresent();
  }

  /**
   * Throws unless the caller may publish to the path.
   */
  public void requireToPublish(Caller caller, String path) {
    if (nobody.authority().enforced()) {
      nobody.of(caller).require(DevicePaths.resourceOf(path), Access.PUB);
    }
  }

  /**
   * Throws unless the caller may read the part of the filter before the first wildcard. If that part is empty, the caller must be allowed to read at least one resource. Each message must also pass {@link #mayRead}.
   */
  public void requireToSubscribe(Caller caller, String filter) {
    if (!nobody.authority().enforced()) {
      return;
    }
    Access access = nobody.of(caller);
    if (!DevicePaths.isAboutAllTopics(filter)) {
      access.require(DevicePaths.resourceOf(DevicePaths.literalOf(filter)), Access.SUB);
    } else if (!access.user().mayAnywhere(Action.SUB)) {
      throw access.refused("user " + access.user().name() + " may not Sub any topic");
    }
  }

  /**
   * Whether the caller may receive a message with this path.
   */
  public boolean mayRead(Caller caller, String path) {
    if (!nobody.authority().enforced()) {
      return true;
    }
    Need need = new Need(DevicePaths.resourceOf(path), Access.SUB);
    return caller
        .now(nobody.authority())
        .filter(user -> user.refusal(need, caller.address()).isEmpty())
        .isPresent();
  }

  /**
   * Throws unless the caller may join a group that receives the filter's matches in one topic. A member cannot skip a message, so the caller needs permission on the group, the topic and every path that the filter matches.
   */
  public void requireToShare(Caller caller, String filter, String group) {
    if (nobody.authority().enforced()) {
      Access access = nobody.of(caller);
      Optional<String> refusal = refusalToShare(access.user(), caller.address(), filter, group);
      if (refusal.isPresent()) {
        throw access.refused(refusal.get());
      }
    }
  }

  /**
   * Whether {@link #requireToShare} would succeed.
   */
  public boolean mayShare(Caller caller, String filter, String group) {
    return !nobody.authority().enforced()
        || caller
            .now(nobody.authority())
            .filter(user -> refusalToShare(user, caller.address(), filter, group).isEmpty())
            .isPresent();
  }

  private static Optional<String> refusalToShare(
      Principal user, InetAddress from, String filter, String group) {
    String topic = DevicePaths.topicOf(filter);
    return user.refusal(new Need(Resource.topic(topic), Access.SUB), from)
        .or(() -> user.refusal(new Need(Resource.group(group), Access.SUB), from))
        .or(() ->
            user.deniedTopics().stream()
                .filter(denied -> denied.name().startsWith(topic + "/"))
                .map(denied -> DevicePaths.resourceOf(nearest(filter, denied)))
                .flatMap(path -> user.refusal(new Need(path, Access.SUB), from).stream())
                .findFirst()
                .map(why -> why + ". A member of a group needs every path that it may be given"));
  }

  /**
   * Fills the filter's wildcards from a pattern. If the pattern denies any path of the filter, the pattern also denies the returned path. A remaining + stands for a level that no entry names.
   */
  private static String nearest(String filter, ResourcePattern pattern) {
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
