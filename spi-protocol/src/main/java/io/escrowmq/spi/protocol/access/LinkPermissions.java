package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.Internal;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks the current permissions of a linked site's user on the topics and messages that the link
 * copies. Thread-safe; served from memory.
 */
@Internal
public final class LinkPermissions {

  /** Allows everything. For a link that this server's own settings declare. */
  public static final LinkPermissions ALL = new LinkPermissions(null);

  private final @Nullable PermissionChecker checker;

  private LinkPermissions(@Nullable PermissionChecker checker) {
    this.checker = checker;
  }

  /** Returns the caller's permissions, or {@link #ALL} if authentication is disabled. */
  public static LinkPermissions of(Authority authority, String cluster, Caller caller) {
    return authority.enforced()
        ? new LinkPermissions(new PermissionChecker(authority, caller, Resource.cluster(cluster)))
        : ALL;
  }

  /** Returns the user whose quotas apply, or an empty string. */
  public String user() {
    return checker == null ? "" : checker.caller().userName();
  }

  /** Throws unless the site may read the whole topic. */
  public void requireToRead(String topic) {
    if (checker != null) {
      checker.requireTopic(topic, PermissionChecker.SUB);
    }
  }

  /** Throws unless the site may send to the topic, or to the device path of the topic and tag. */
  public void requireToStore(String topic, String tag) {
    if (checker == null) {
      return;
    }
    Optional<String> level = DevicePaths.levelOf(topic);
    if (level.isEmpty()) {
      checker.requireTopic(topic, PermissionChecker.PUB);
    } else {
      checker.throwIfRejected(
          checker
              .user()
              .onPaths(checker.caller().address(), "")
              .refusal(DevicePaths.pathOf(level.get(), tag), Action.PUB));
    }
  }
}
