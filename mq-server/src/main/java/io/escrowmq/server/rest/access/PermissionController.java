package io.escrowmq.server.rest.access;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.server.login.LoginProviders;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.access.RightsController.Entry;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.rest.scope.ContentVersion;
import io.escrowmq.server.rest.scope.ScopeResolver;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.ExternalNames;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/**
 * The permissions of subjects. A subject is a local user, a directory user ({@code sso/NAME}), a
 * directory group ({@code sso-group/NAME}), or {@code *} for the device paths of all users. Each
 * change is atomic.
 */
@RestController
@RequiresRole(Role.ADMIN)
@AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
@RequestMapping("/api/v1/permissions")
public record PermissionController(
    ScopeResolver scopes, RestCaller caller, LoginProviders providers) {
  /**
   * The access control list of a subject.
   *
   * @param defaults the entries that apply if no other entry matches; absent if there are none
   * @param version changes with the entries
   */
  record Permissions(
      String subject,
      List<Entry> entries,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) @Nullable List<Entry> defaults,
      String version) {
    static Permissions of(Acl acl) {
      return new Permissions(
          acl.user(),
          acl.custom().stream().map(Entry::of).toList(),
          acl.defaults().stream().map(Entry::of).toList(),
          ContentVersion.of(acl));
    }
  }

  /** Access control lists, sorted by subject. */
  record PermissionList(List<Permissions> permissions) {}

  /**
   * A change of a subject's entries.
   *
   * @param defaults entries that apply if no other entry matches
   * @param version if present, the change is refused with 412 unless the list has this version
   */
  record PermissionChange(
      @Nullable String subject,
      @Nullable List<Entry> entries,
      @Nullable List<Entry> defaults,
      @Nullable String version,
      @Nullable String reason) {
    List<Entry> of(Acl.Policy policy) {
      return Objects.requireNonNullElse(
          policy == Acl.Policy.CUSTOM ? entries : defaults, List.of());
    }
  }

  /**
   * Lists the subjects that have entries.
   *
   * @param subject returns only this subject, even if it has no entries
   * @param directory true for only directory users and groups
   */
  @GetMapping
  @RequiresRole(Role.LOOK)
  PermissionList list(
      @RequestParam(required = false) @Nullable String subject,
      @RequestParam(defaultValue = "false") boolean directory) {
    List<Acl> lists =
        subject == null ? scopes.current().list(CatalogKind.ACL) : List.of(find(subject));
    return new PermissionList(
        lists.stream()
            .filter(it -> !directory || ExternalNames.subject(it.user()).isPresent())
            .map(Permissions::of)
            .toList());
  }

  /** Replaces a subject's entries. If the defaults are absent, they stay unchanged. */
  @PutMapping
  Permissions replace(@RequestBody PermissionChange request) {
    if (request.entries() == null) {
      throw ApiException.invalid(
          "The request has no 'entries'",
          "Send the user's complete list of entries; an empty list revokes all permissions.");
    }
    return update(
        request,
        before ->
            new Acl(
                before.user(),
                parsed(request, Acl.Policy.CUSTOM),
                request.defaults() == null
                    ? before.defaults()
                    : parsed(request, Acl.Policy.DEFAULT)));
  }

  /**
   * Allows or denies actions. The decisions for all other actions, resources and addresses are
   * kept.
   */
  @PostMapping("/add")
  Permissions add(@RequestBody PermissionChange request) {
    return updateEach(request, (acl, policy, entry) -> acl.plus(policy, entry.parsed()));
  }

  /**
   * Removes actions from the entries with the same resource, decision and addresses. The request
   * can be repeated.
   */
  @PostMapping("/remove")
  Permissions remove(@RequestBody PermissionChange request) {
    return updateEach(request, (acl, policy, entry) -> acl.minus(policy, entry.parsed()));
  }

  private interface EntryChange {
    Acl apply(Acl acl, Acl.Policy policy, Entry entry);
  }

  private Permissions updateEach(PermissionChange request, EntryChange change) {
    if (Stream.of(Acl.Policy.values()).allMatch(policy -> request.of(policy).isEmpty())) {
      throw ApiException.invalid("The request has no 'entries'", "Send at least one entry.");
    }
    return update(
        request,
        before -> {
          Acl acl = before;
          for (Acl.Policy policy : Acl.Policy.values()) {
            for (Entry entry : request.of(policy)) {
              acl = change.apply(acl, policy, entry);
            }
          }
          return acl;
        });
  }

  private Permissions update(PermissionChange request, UnaryOperator<Acl> change) {
    if (Stream.of(Acl.Policy.values())
        .flatMap(it -> request.of(it).stream())
        .anyMatch(Objects::isNull)) {
      throw ApiException.invalid("An entry is null", "Send objects with 'resource' and 'actions'.");
    }
    caller.recordReason(request.reason());
    String subject = normalized(request.subject());
    ConfigurationScope scope = scopes.current();
    String title = "The permissions of " + subject;
    String version =
        ContentVersion.forEachShard(
            request.version(),
            scope.admin().find(CatalogKind.ACL, subject),
            ContentVersion::of,
            title);
    return Permissions.of(
        scope
            .update(
                CatalogKind.ACL,
                subject,
                stored -> {
                  Acl before = stored.orElse(Acl.empty(subject));
                  if (before.isEmpty()) {
                    requireMatchableGroup(subject);
                  }
                  Acl after = change.apply(before);
                  String current = ContentVersion.of(before);
                  // A request without effect passes, so that it can be repeated after a timeout.
                  if (!current.equals(ContentVersion.of(after))) {
                    ContentVersion.require(version, current, title);
                  }
                  return Optional.of(after);
                })
            .orElseThrow());
  }

  private static List<PolicyEntry> parsed(PermissionChange request, Acl.Policy policy) {
    return request.of(policy).stream().map(Entry::parsed).toList();
  }

  /**
   * Returns the list of a subject, or rejects the request if the subject is an unknown local user.
   */
  Acl find(String subject) {
    String name = normalized(subject);
    return scopes.current().find(CatalogKind.ACL, name).orElseGet(() -> Acl.empty(name));
  }

  /**
   * Returns the stored form of a subject that has no entries yet, or rejects a subject that cannot
   * match.
   */
  public String newSubject(String subject) {
    String name = normalized(subject);
    requireMatchableGroup(name);
    return name;
  }

  private String normalized(@Nullable String subject) {
    if (subject != null && !subject.contains("/")) {
      return subject.equals(Acl.ALL_DEVICES)
          ? subject
          : UserController.existing(scopes.current(), subject).name();
    }
    return Optional.ofNullable(subject)
        .flatMap(ExternalNames::subject)
        .orElseThrow(() ->
            ApiException.invalid(
                subject == null
                    ? "The request has no 'subject'"
                    : "'" + subject + "' is not a valid subject",
                "Name a local user, a directory user as sso/NAME, or a directory group as sso-group/NAME."));
  }

  private void requireMatchableGroup(String subject) {
    boolean onlyLdap = providers.ldap().isPresent() && providers.oidc().isEmpty();
    String prefix = ExternalNames.GROUP_PREFIX;
    if (onlyLdap
        && subject.startsWith(prefix)
        && ExternalNames.distinguishedName(subject.substring(prefix.length())).isEmpty()) {
      throw ApiException.invalid(
          subject + " cannot match, because LDAP groups have distinguished names",
          "Write, for example, sso-group/CN=Support,OU=Groups,DC=bank,DC=example.");
    }
  }
}
