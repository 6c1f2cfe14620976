package io.escrowmq.protocol.remoting.admin;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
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

/** Handles admin requests for users and access control lists (RocketMQ's ACL 2.0). Blocking. */
final class AclAdminHandler {
  private final BrokerServices services;

  AclAdminHandler(BrokerServices services) {
    this.services = services;
  }

  /** Returns the response, or null if this is not a user or ACL request. */
  @Nullable RemotingResponse handle(RequestFields request) {
    return switch (request.code()) {
      case RequestCodes.AUTH_CREATE_USER -> {
        users().create(AclJsonCodec.user(request.text("username"), request.body()));
        yield RemotingResponse.success();
      }
      case RequestCodes.AUTH_UPDATE_USER -> updateUser(request.text("username"), request.body());
      case RequestCodes.AUTH_DELETE_USER -> {
        users().delete(request.text("username"));
        yield RemotingResponse.success();
      }
      case RequestCodes.AUTH_GET_USER -> user(request.text("username"));
      case RequestCodes.AUTH_LIST_USER -> users(request.textOr("filter", ""));
      case RequestCodes.AUTH_CREATE_ACL, RequestCodes.AUTH_UPDATE_ACL ->
          putAcl(
              AclJsonCodec.subject(request),
              AclJsonCodec.entries(request.body()),
              request.code() == RequestCodes.AUTH_CREATE_ACL);
      case RequestCodes.AUTH_DELETE_ACL ->
          deleteAcl(
              AclJsonCodec.subject(request),
              AclJsonCodec.policy(request.textOr("policyType", "")),
              AclJsonCodec.patterns(request.textOr("resource", "")));
      case RequestCodes.AUTH_GET_ACL ->
          acls()
              .find(AclJsonCodec.subject(request))
              .map(acl -> RemotingResponse.json(AclJsonCodec.json(acl)))
              .orElseGet(RemotingResponse::success);
      case RequestCodes.AUTH_LIST_ACL ->
          acls(request.textOr("subjectFilter", ""), request.textOr("resourceFilter", ""));
      default -> null;
    };
  }

  private Users users() {
    return services.authority().users();
  }

  private Acls acls() {
    return services.authority().acls();
  }

  private RemotingResponse user(String name) {
    return users()
        .find(name)
        .map(user -> RemotingResponse.json(AclJsonCodec.json(user)))
        .orElseGet(RemotingResponse::success);
  }

  private RemotingResponse users(String filter) {
    return RemotingResponse.json(
        users().list().stream()
            .filter(user -> user.name().contains(filter))
            .map(AclJsonCodec::json)
            .toList());
  }

  /** Updates a user's secret, type or status. Values that the request omits are unchanged. */
  private RemotingResponse updateUser(String name, JsonObject update) {
    String secret = update.textOr("password", "");
    User.Type type = AclJsonCodec.type(update);
    User.Status status = AclJsonCodec.status(update);
    services.authority().requireRole(Role.ADMIN);
    Optional<User> found = users().find(name);
    if (found.isEmpty()) {
      return noSuchUser(name);
    }
    User _ =
        users()
            .update(
                name,
                old ->
                    new User(
                        old.name(),
                        secret.isEmpty() ? old.secret() : new Secret(secret),
                        Objects.requireNonNullElse(type, old.type()),
                        Objects.requireNonNullElse(status, old.status()),
                        old.roles()));
    return RemotingResponse.success();
  }

  private static RemotingResponse noSuchUser(String name) {
    return RemotingResponse.error(
        ResponseCodes.USER_NOT_EXIST,
        "user "
            + name
            + " does not exist. Create the user first (mqadmin createUser), or check the name");
  }

  /**
   * Adds entries to a user's ACL, replacing existing entries for the same resources, as RocketMQ
   * does.
   *
   * @param keepDenials whether denials of other actions stay, so that adding a denial cannot grant
   *     access
   */
  private RemotingResponse putAcl(
      String user, Map<Policy, List<PolicyEntry>> entries, boolean keepDenials) {
    services.authority().requireRole(Role.ADMIN);
    if (!user.equals(Acl.ALL_DEVICES) && users().find(user).isEmpty()) {
      return noSuchUser(user);
    }
    Acl _ =
        acls()
            .update(
                user,
                before -> {
                  Acl acl = before;
                  for (Map.Entry<Policy, List<PolicyEntry>> policy : entries.entrySet()) {
                    acl =
                        keepDenials
                            ? withDenialsKept(acl, policy.getKey(), policy.getValue())
                            : acl.with(policy.getKey(), policy.getValue());
                  }
                  return acl;
                });
    return RemotingResponse.success();
  }

  private static Acl withDenialsKept(Acl before, Policy policy, List<PolicyEntry> added) {
    Acl acl = before;
    for (PolicyEntry old : before.entries(policy)) {
      if (old.decision() == PolicyEntry.Decision.ALLOW
          && added.stream().anyMatch(it -> it.resources().equals(old.resources()))) {
        acl = acl.minus(policy, old);
      }
    }
    for (PolicyEntry entry : added) {
      acl = acl.plus(policy, entry);
    }
    return acl;
  }

  /**
   * Deletes the entries for the given resources. If no resource is given, deletes all of the user's
   * entries, both custom and default.
   */
  private RemotingResponse deleteAcl(String user, Policy policy, List<ResourcePattern> resources) {
    services.authority().requireRole(Role.ADMIN);
    Optional<Acl> found = acls().find(user);
    if (found.isEmpty()) {
      return RemotingResponse.error(
          ResponseCodes.POLICY_NOT_EXIST,
          "user " + user + " has no access control list; nothing was deleted");
    }
    Acl _ =
        acls()
            .update(
                user,
                before -> {
                  Acl remaining = resources.isEmpty() ? Acl.empty(user) : before;
                  for (ResourcePattern resource : resources) {
                    remaining = remaining.without(policy, resource);
                  }
                  return remaining;
                });
    return RemotingResponse.success();
  }

  private RemotingResponse acls(String userFilter, String resourceFilter) {
    return RemotingResponse.json(
        acls().list().stream()
            .filter(acl -> AclJsonCodec.subject(acl).contains(userFilter))
            .filter(acl -> resourceFilter.isEmpty() || mentionsResource(acl, resourceFilter))
            .map(AclJsonCodec::json)
            .toList());
  }

  private static boolean mentionsResource(Acl acl, String part) {
    return Stream.concat(acl.custom().stream(), acl.defaults().stream())
        .anyMatch(entry -> entry.resources().text().contains(part));
  }
}
