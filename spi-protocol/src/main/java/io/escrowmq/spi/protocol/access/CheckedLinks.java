package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.links.LinkAdmin;
import io.escrowmq.spi.protocol.links.LinkCall;
import io.escrowmq.spi.protocol.security.Caller;

/**
 * Checks that a linked site is logged in as the user of the same name, and may consume as its
 * link's group. {@link LinkPermissions} checks the topics and messages.
 */
record CheckedLinks(LinkServices links, PermissionChecker permissionChecker)
    implements LinkServices {

  @Override
  public byte[] handle(LinkCall call, String site, byte[] body, ClientConnection from) {
    String user = permissionChecker.user().name();
    if (!user.equals(site)) {
      throw permissionChecker.rejection(
          "user %s may not act as the site %s: a site logs in under its own name"
              .formatted(user, site));
    }
    permissionChecker.requireGroup(GROUP_PREFIX + site, PermissionChecker.SUB);
    return permissionChecker.asAuthor(
        () -> links.as(permissionChecker.caller()).handle(call, site, body, from));
  }

  @Override
  public LinkServices as(Caller caller) {
    return new CheckedLinks(links, permissionChecker.forCaller(caller));
  }

  @Override
  public LinkAdmin admin() {
    return new CheckedLinkAdmin(links.admin(), permissionChecker);
  }
}
