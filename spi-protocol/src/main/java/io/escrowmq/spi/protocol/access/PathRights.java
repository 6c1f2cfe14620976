package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;

/**
 * What callers may do with the paths of devices, as of now. Everything is allowed where nobody is
 * asked. Thread-safe, from memory.
 */
public final class PathRights {

  private final Access nobody;

  /** Those of a broker's users. */
  public PathRights(BrokerServices broker) {
    this(broker.authority(), broker.identity().cluster());
  }

  /** The same for a broker that is being put together. */
  public PathRights(Authority authority, String cluster) {
    this.nobody = new Access(authority, Caller.NOBODY, Resource.cluster(cluster));
  }

  /** False once the caller's user is deleted or disabled, or has another secret. */
  public boolean isKnown(Caller caller) {
    return !nobody.authority().enforced() || caller.now(nobody.authority()).isPresent();
  }

  /** Refuses who may not send to a path. */
  public void requireToPublish(Caller caller, String path) {
    if (nobody.authority().enforced()) {
      nobody.of(caller).require(DevicePaths.resourceOf(path), Access.PUB);
    }
  }

  /**
   * Refuses who may not read what a filter has before its first wildcard. If that is nothing,
   * refuses who may read nothing. Each message needs {@link #mayRead} as well.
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

  /** Whether the caller may have a message of this path. */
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
}
