package io.escrowmq.protocol.remoting;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.request.Fields;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Acl.Policy;
import io.escrowmq.spi.protocol.security.Acls;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.security.Users;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles admin requests for users and access control lists (RocketMQ's ACL 2.0). Blocking.
 */
final class AccessTools {
  private final BrokerServices services;

  AccessTools(BrokerServices services) {
    this.services = services;
  }

  /**
   * Returns the response, or null if this is not a user or ACL request.
   */
  @Nullable Answer answer(Fields ask) {
    return switch (ask.code()) {
      case RequestCodes.AUTH_CREATE_USER -> {
        users().create(AccessBodies.user(ask.text("username"), ask.body()));
        yield Answer.success();
      }
      case RequestCodes.AUTH_UPDATE_USER -> change(ask.text("username"), ask.body());
      case RequestCodes.AUTH_DELETE_USER -> {
        users().delete(ask.text("username"));
        yield Answer.success();
      }
      case RequestCodes.AUTH_GET_USER -> user(ask.text("username"));
      case RequestCodes.AUTH_LIST_USER -> users(ask.textOr("filter", ""));
      case RequestCodes.AUTH_CREATE_ACL, RequestCodes.AUTH_UPDATE_ACL ->
          put(AccessBodies.subject(ask), AccessBodies.entries(ask.body()));
      case RequestCodes.AUTH_DELETE_ACL ->
          delete(
              AccessBodies.subject(ask),
              AccessBodies.policy(ask.textOr("policyType", "")),
              AccessBodies.patterns(ask.textOr("resource", "")));
      case RequestCodes.AUTH_GET_ACL ->
          acls()
              .find(AccessBodies.subject(ask))
              .map(acl -> Answer.json(AccessBodies.json(acl)))
              .orElseGet(Answer::success);
      case RequestCodes.AUTH_LIST_ACL ->
          acls(ask.textOr("subjectFilter", ""), ask.textOr("resourceFilter", ""));
      default -> null;
    };
  }

  private Users users() {
    return services.authority().users();
  }

  private Acls acls() {
    return services.authority().acls();
  }

  /**
   * Whether responses include secrets. Always false if authentication is disabled.
   */
  private boolean showsSecrets() {
    return services.authority().enforced() && users().secretsReadable();
  }

  private Answer user(String name) {
    boolean secrets = showsSecrets();
    return users()
        .find(name)
        .map(user -> Answer.json(AccessBodies.json(user, secrets)))
        .orElseGet(Answer::success);
  }

  private Answer users(String filter) {
    boolean secrets = showsSecrets();
    return Answer.json(
        users().list().stream()
            .filter(user -> user.name().contains(filter))
            .map(user -> AccessBodies.json(user, secrets))
            .toList());
  }

  /**
   * Updates a user's secret, type or status. Values that the request omits are unchanged.
   */
  private Answer change(String name, JsonObject wish) {
    String secret = wish.textOr("password", "");
    User.Type type = AccessBodies.type(wish);
    User.Status status = AccessBodies.status(wish);
    services.authority().requireRole(Role.ADMIN);
    Optional<User> found = users().find(name);
    if (found.isEmpty()) {
      return noSuchUser(name);
    }
    User old = found.get();
    users()
        .change(
            new User(
                old.name(),
                secret.isEmpty() ? old.secret() : new Secret(secret),
                Objects.requireNonNullElse(type, old.type()),
                Objects.requireNonNullElse(status, old.status()),
                old.roles()));
    return Answer.success();
  }

  private static Answer noSuchUser(String name) {
    return Answer.refusal(
        ResponseCodes.USER_NOT_EXIST,
        "user " + name + " does not exist. Create the user first (mqadmin createUser), or check the name");
  }

  /**
   * Adds entries to a user's ACL, replacing existing entries for the same resources.
   */
  private Answer put(String user, Map<Policy, List<PolicyEntry>> entries) {
    services.authority().requireRole(Role.ADMIN);
    if (users().find(user).isEmpty()) {
      return noSuchUser(user);
    }
    Acl acl = acls().find(user).orElseGet(() -> new Acl(user, List.of(), List.of()));
    for (Map.Entry<Policy, List<PolicyEntry>> policy : entries.entrySet()) {
      acl = acl.with(policy.getKey(), policy.getValue());
    }
    acls().put(acl);
    return Answer.success();
  }

  /**
   * Deletes the entries for the given resources. If no resource is given, deletes all entries of both policies.
   */
  private Answer delete(String user, Policy policy, List<ResourcePattern> resources) {
    services.authority().requireRole(Role.ADMIN);
    Optional<Acl> found = acls().find(user);
    if (found.isEmpty()) {
      return Answer.refusal(
          ResponseCodes.POLICY_NOT_EXIST,
          "user " + user + " has no access control list; nothing was deleted");
    }
    Acl left = resources.isEmpty() ? new Acl(user, List.of(), List.of()) : found.get();
    for (ResourcePattern resource : resources) {
      left = left.without(policy, resource);
    }
    acls().put(left);
    return Answer.success();
  }

  private Answer acls(String userFilter, String resourceFilter) {
    return Answer.json(
        acls().list().stream()
            .filter(acl -> AccessBodies.subject(acl).contains(userFilter))
            .filter(acl -> resourceFilter.isEmpty() || names(acl, resourceFilter))
            .map(AccessBodies::json)
            .toList());
  }

  private static boolean names(Acl acl, String part) {
    return Stream.concat(acl.custom().stream(), acl.defaults().stream())
        .anyMatch(entry -> entry.resources().text().contains(part));
  }
}
