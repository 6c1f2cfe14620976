package io.escrowmq.server.rest.links;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.ResourceType;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.security.Users;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;

/** Creates and deletes the user, permissions and topics of a site on one broker. */
record SiteProvisioner(BrokerServices broker, String site) {

  /**
   * Adds to the site's permissions. Each step is idempotent, so a failed request can be repeated.
   */
  LinkController.SiteAllowed allow(List<String> up, List<String> down, @Nullable String secret) {
    validate(up, down);
    boolean known = checkUser(secret);
    broker.links().admin().register(site);
    if (!known && secret != null) {
      broker
          .authority()
          .users()
          .create(new User(site, new Secret(secret), User.Type.NORMAL, User.Status.ENABLED));
    }
    List<String> created =
        Stream.concat(up.stream(), down.stream())
            .map(SiteProvisioner::topicOf)
            .distinct()
            .filter(it -> broker.topics().configured(it).isEmpty())
            .toList();
    created.forEach(it -> broker.topics().createOrUpdate(TopicConfig.of(it, 1)));
    if (known || secret != null) {
      Acl acl = grant(acl(), groupResource(), Action.SUB);
      for (String path : up) {
        acl = grant(acl, topicResource(path), Action.PUB);
      }
      for (String topic : down) {
        acl = grant(acl, topicResource(topic), Action.SUB);
      }
      broker.authority().acls().put(acl);
    }

    return new LinkController.SiteAllowed(site, created, broker.authority().enforced());
  }

  private void validate(List<String> up, List<String> down) {
    try {
      LinkLimits.checkSite(site);
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid(String.valueOf(e.getMessage()), "Use the site's escrowmq.site.");
    }
    if (up.isEmpty() && down.isEmpty()) {
      throw ApiException.invalid(
          "The request has no topics",
          "Specify 'up', 'down' or both. To change a site's secret, run './mq user set "
              + site
              + " --secret-file FILE'.");
    }
    Stream.concat(up.stream(), down.stream()).forEach(this::requireLinkable);
    down.forEach(TopicNames::checkTopic);
    for (String path : up) {
      TopicNames.checkTopic(topicOf(path));
      DevicePaths.checkPath(path);
    }
  }

  private void requireLinkable(String path) {
    if (path.contains(">")) {
      throw ApiException.invalid(
          "'" + path + "' is a mapping, which belongs in the settings of the other site",
          "Name only the topic or path at this server.");
    }
    if (path.matches(".*([*#+].*|/)")) {
      throw ApiException.invalid(
          "'" + path + "' is not a topic or path",
          "Write a topic or a path like sensors/shop-17, without wildcards; it includes all paths below.");
    }
    LinkLimits.checkApplicationTopic(topicOf(path));
  }

  private static String topicOf(String path) {
    return path.split("/", 2)[0];
  }

  /**
   * Checks that a user with the site's name can be created or reused, and returns whether that user
   * exists.
   */
  private boolean checkUser(@Nullable String secret) {
    Users users = broker.authority().users();
    Optional<User> known = users.find(site);
    if (known.filter(SiteProvisioner::isOperator).isPresent()) {
      throw ApiException.invalid(
          "User " + site + " is an operator, and must not be used for a site",
          "Give the site another name.");
    }
    if (known.isPresent()) {
      requireUnchanged(known.get(), secret);
    } else if (secret == null && broker.authority().enforced()) {
      throw new ApiException(
          HttpStatus.BAD_REQUEST,
          "SECRET_REQUIRED",
          "The new site " + site + " needs a secret",
          "Add 'secret' to the request.");
    }
    return known.isPresent();
  }

  /**
   * Rejects the request if it would change an existing user's secret, or turn an application's user
   * into a site's user.
   */
  private void requireUnchanged(User user, @Nullable String secret) {
    if (!hasLinkGroup() && broker.authority().acls().find(site).isPresent()) {
      throw ApiException.conflict(
          "USER_EXISTS",
          "User " + site + " has permissions, but does not belong to a site",
          "Give the site another name, or remove that user first.");
    }
    if (secret != null && !user.secret().is(secret)) {
      throw ApiException.conflict(
          "USER_EXISTS",
          "User " + site + " exists with another secret",
          "Omit the secret to keep it, or change it with './mq user set "
              + site
              + " --secret-file FILE'.");
    }
  }

  private static boolean isOperator(User user) {
    return user.type() == User.Type.SUPER || !user.roles().isEmpty();
  }

  private boolean hasLinkGroup() {
    return acl().custom().stream().anyMatch(it -> it.resources().equals(groupResource()));
  }

  private Acl acl() {
    return broker
        .authority()
        .acls()
        .find(site)
        .orElseGet(() -> new Acl(site, List.of(), List.of()));
  }

  private Acl grant(Acl acl, ResourcePattern resource, Action action) {
    PolicyEntry old =
        acl.custom().stream()
            .filter(it -> it.resources().equals(resource))
            .findFirst()
            .orElseGet(() ->
                new PolicyEntry(resource, Set.of(action), List.of(), PolicyEntry.Decision.ALLOW));
    if (old.decision() == PolicyEntry.Decision.DENY) {
      throw ApiException.invalid(
          "An ACL entry denies user %s access to %s".formatted(site, resource.text()),
          "Remove that entry first; see './mq acl --help'.");
    }
    Set<Action> actions = EnumSet.copyOf(old.actions());
    actions.add(action);
    return acl.with(
        Acl.Policy.CUSTOM,
        List.of(new PolicyEntry(resource, actions, old.sources(), old.decision())));
  }

  private static ResourcePattern topicResource(String path) {
    return new ResourcePattern(ResourceType.TOPIC, ResourcePattern.Match.LITERAL, path);
  }

  private ResourcePattern groupResource() {
    return new ResourcePattern(
        ResourceType.GROUP, ResourcePattern.Match.LITERAL, LinkServices.GROUP_PREFIX + site);
  }

  /**
   * Removes the site with its user, and returns false for an unknown site. The user is deleted
   * first, so that the site cannot reconnect and register again in between.
   */
  boolean remove(boolean forget) {
    Users users = broker.authority().users();
    boolean ownUser = users.find(site).filter(it -> !isOperator(it)).isPresent() && hasLinkGroup();
    if (ownUser) {
      users.delete(site);
    }
    return broker.links().admin().remove(site, forget) || ownUser;
  }
}
