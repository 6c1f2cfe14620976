package io.escrowmq.server.rest.access;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.NewSecretCheck;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.rest.scope.ContentVersion;
import io.escrowmq.server.rest.scope.ScopeResolver;
import io.escrowmq.server.sessions.LoginSessionStore;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Manages users. Secrets are accepted but never returned. */
@RestController
@RequiresRole(Role.LOOK)
@AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
@RequestMapping("/api/v1/users")
record UserController(ScopeResolver scopes, RestCaller caller, LoginSessionStore sessions) {

  private static final int MAX_LIMIT = 500;

  /**
   * A user.
   *
   * @param roles the assigned roles, without the roles that they imply
   * @param version changes with the type, the status and the roles
   * @param builtIn true for the administrator from the server's settings, which requests cannot
   *     change or delete
   */
  record UserView(
      String name,
      User.Type type,
      boolean enabled,
      Set<Role> roles,
      String version,
      boolean builtIn) {
    static UserView of(User user, boolean builtIn) {
      return new UserView(
          user.name(),
          user.type(),
          user.status() == User.Status.ENABLED,
          user.roles(),
          ContentVersion.of(user),
          builtIn);
    }
  }

  /**
   * A page of users, sorted by name.
   *
   * @param total the number of matching users on all pages
   * @param nextCursor the cursor of the next page; absent on the last page
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record UserList(List<UserView> users, int total, @Nullable String nextCursor) {}

  /** The filter for users. Without a limit, all users are returned on one page. */
  record UserQuery(@Nullable Integer limit, @Nullable String cursor, @Nullable String search) {}

  /**
   * The requested settings of a user. An absent setting stays unchanged, or gets its default for a
   * new user.
   *
   * @param secret at least 8 characters, unless the user has this secret already
   * @param imported true if the secret comes from another broker, where clients use it. It may then
   *     be shorter
   * @param secretHash instead of a secret: a hash from a Mosquitto password file, or {@code !} for
   *     a user that logs in only with a certificate
   * @param version if present, the user must exist and have this version, or any version for {@code
   *     *}
   */
  record UserRequest(
      @Nullable String secret,
      @Nullable Boolean imported,
      @Nullable String secretHash,
      User.@Nullable Type type,
      @Nullable Boolean enabled,
      @Nullable Set<Role> roles,
      @Nullable String version,
      @Nullable String reason) {

    /** Returns the user with these settings applied. */
    User applied(User before) {
      return new User(
          before.name(),
          newSecret().orElse(before.secret()),
          type == null ? before.type() : type,
          enabled == null ? before.status() : enabled ? User.Status.ENABLED : User.Status.DISABLED,
          roles == null ? before.roles() : roles);
    }

    void checkSecret(String name, Optional<User> stored) {
      if (secret != null
          && !Boolean.TRUE.equals(imported)
          && stored.filter(it -> it.secret().is(secret)).isEmpty()) {
        NewSecretCheck.require(name, secret);
      }
    }

    private Optional<Secret> newSecret() {
      if (secretHash == null) {
        return Optional.ofNullable(secret).map(Secret::new);
      }
      Optional<Secret> hash = Secret.ofHash(secretHash);
      if (secret != null || hash.isEmpty()) {
        throw ApiException.invalid(
            secret != null
                ? "The request has both 'secret' and 'secretHash'"
                : "'secretHash' is not a supported hash",
            "Send either a secret, or a hash of mosquitto_passwd that starts with $6$ or $7$ and has at"
                + " most 10,000 iterations.");
      }
      return hash;
    }

    /** Omits the secret. */
    @Override
    public String toString() {
      return "UserRequest[" + type + ", " + enabled + ", " + roles + "]";
    }
  }

  /** Lists the users without their secrets, sorted by name. */
  @GetMapping
  UserList list(UserQuery query) {
    int limit = query.limit() == null ? Integer.MAX_VALUE : query.limit();
    if (limit < 1 || (query.limit() != null && limit > MAX_LIMIT)) {
      throw ApiException.invalid(
          "'limit' is out of range: " + limit, "Use 1 to " + MAX_LIMIT + ".");
    }
    String part = query.search() == null ? "" : query.search().toLowerCase(Locale.ROOT);
    String after = query.cursor() == null ? "" : query.cursor();
    List<User> matching =
        scopes.current().list(CatalogKind.USER).stream()
            .filter(user -> user.name().toLowerCase(Locale.ROOT).contains(part))
            .toList();
    List<UserView> page =
        matching.stream()
            .filter(user -> user.name().compareTo(after) > 0)
            .limit(limit)
            .map(this::view)
            .toList();
    boolean more =
        !page.isEmpty() && matching.getLast().name().compareTo(page.getLast().name()) > 0;
    return new UserList(page, matching.size(), more ? page.getLast().name() : null);
  }

  /**
   * Returns a user.
   *
   * @param name the user's name
   */
  @GetMapping("/{name}")
  UserView show(@PathVariable String name) {
    return view(existing(scopes.current(), name));
  }

  /**
   * Creates or changes a user. Absent settings stay unchanged.
   *
   * @param name the user's name
   */
  @PutMapping("/{name}")
  @RequiresRole(Role.ADMIN)
  ResponseEntity<UserView> put(@PathVariable String name, @RequestBody UserRequest request) {
    caller.recordReason(request.reason());
    ConfigurationScope scope = scopes.current();
    Optional<CatalogObject<User>> stored = scope.admin().find(CatalogKind.USER, name);
    String version =
        ContentVersion.forEachShard(request.version(), stored, ContentVersion::of, "User " + name);
    request.checkSecret(name, scope.find(CatalogKind.USER, name));
    // Only a request with a secret extends a user to the brokers that lack the user.
    boolean creates =
        request.version() == null && (stored.isEmpty() || request.newSecret().isPresent());
    User updated =
        scope
            .update(
                CatalogKind.USER,
                name,
                current -> {
                  if (current.isEmpty()) {
                    return creates
                        ? Optional.of(newUser(name, request, statusOf(stored)))
                        : current;
                  }
                  User after = request.applied(current.get());
                  if (!after.equals(current.get())) {
                    ContentVersion.require(
                        version, ContentVersion.of(current.get()), "User " + name);
                  }
                  return Optional.of(after);
                })
            .orElseThrow(() -> notFound(name));
    stored.ifPresent(it -> endOutdatedSessions(it, updated));
    return ResponseEntity.status(stored.isEmpty() ? HttpStatus.CREATED : HttpStatus.OK)
        .body(view(updated));
  }

  private UserView view(User user) {
    Optional<Principal> principal = scopes.brokers().current().authority().principal(user.name());
    return UserView.of(user, principal.filter(Principal::isConfigured).isPresent());
  }

  private void endOutdatedSessions(CatalogObject<User> before, User after) {
    if (after.status() != User.Status.ENABLED
        || before.byShard().values().stream().anyMatch(it -> !it.secret().equals(after.secret()))) {
      sessions.endAllOf(after.name());
    }
  }

  /**
   * Creates a user. Refused with 409 if the name is in use.
   *
   * @param name the user's name
   */
  @PostMapping("/{name}")
  @RequiresRole(Role.ADMIN)
  @ResponseStatus(HttpStatus.CREATED)
  UserView create(@PathVariable String name, @RequestBody UserRequest request) {
    if (request.version() != null) {
      throw ApiException.invalid("A new user has no version", "Omit 'version'.");
    }
    caller.recordReason(request.reason());
    ConfigurationScope scope = scopes.current();
    User user = newUser(name, request, User.Status.ENABLED);
    requireAbsent(scope.find(CatalogKind.USER, name), name);
    request.checkSecret(name, Optional.empty());
    scope.update(
        CatalogKind.USER,
        name,
        current -> {
          requireAbsent(current, name);
          return Optional.of(user);
        });
    return view(user);
  }

  /** A user that any broker has disabled reaches further brokers disabled. */
  private static User.Status statusOf(Optional<CatalogObject<User>> stored) {
    return stored.stream()
            .flatMap(it -> it.byShard().values().stream())
            .allMatch(it -> it.status() == User.Status.ENABLED)
        ? User.Status.ENABLED
        : User.Status.DISABLED;
  }

  private static User newUser(String name, UserRequest request, User.Status status) {
    return request.applied(new User(name, new Secret(""), User.Type.NORMAL, status));
  }

  private static void requireAbsent(Optional<User> user, String name) {
    if (user.isPresent()) {
      throw ApiException.conflict(
          "USER_EXISTS",
          "User " + name + " already exists",
          "Choose another name, or change the user with './mq user update " + name + "'.");
    }
  }

  /**
   * Deletes a user and the user's permissions.
   *
   * @param name the user's name
   * @param version if present, the deletion is refused with 412 unless the user has this version
   */
  @DeleteMapping("/{name}")
  @RequiresRole(Role.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void delete(@PathVariable String name, @RequestParam(required = false) @Nullable String version) {
    User _ = existing(scopes.current(), name);
    scopes
        .current()
        .change(
            List.of(
                ContentVersion.precondition(
                    CatalogKind.USER, name, version, ContentVersion::of, "User " + name),
                ConfigurationEdit.remove(CatalogKind.USER, name)));
    sessions.endAllOf(name);
  }

  /** Returns the user with this name, or rejects the request if there is none. */
  static User existing(ConfigurationScope scope, String name) {
    return scope.find(CatalogKind.USER, name).orElseThrow(() -> notFound(name));
  }

  private static ApiException notFound(String name) {
    return ApiException.notFound(
        "USER_NOT_FOUND",
        "There is no user " + name,
        "List users with './mq user list', create one with './mq user create " + name + "'.");
  }
}
