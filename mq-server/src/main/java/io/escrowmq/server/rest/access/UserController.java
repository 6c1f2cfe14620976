package io.escrowmq.server.rest.access;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.sessions.LoginSessionStore;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.security.Users;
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
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Manages users. Secrets are accepted but never returned. */
@RestController
@RequiresRole(Role.LOOK)
@AnsweredBy(AnsweredBy.RouteTarget.ANY_BROKER)
@RequestMapping("/api/v1/users")
record UserController(BrokerResolver brokers, RestCaller caller, LoginSessionStore sessions) {

  private static final int MAX_LIMIT = 500;

  /**
   * A user.
   *
   * @param roles the assigned roles, without the roles that they imply
   */
  record UserView(String name, User.Type type, boolean enabled, Set<Role> roles) {
    static UserView of(User user) {
      return new UserView(
          user.name(), user.type(), user.status() == User.Status.ENABLED, user.roles());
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
   * @param secretHash instead of a secret: a hash from a Mosquitto password file, or {@code !} for
   *     a user that logs in only with a certificate
   */
  record UserRequest(
      @Nullable String secret,
      @Nullable String secretHash,
      User.@Nullable Type type,
      @Nullable Boolean enabled,
      @Nullable Set<Role> roles,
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
        users().list().stream()
            .filter(user -> user.name().toLowerCase(Locale.ROOT).contains(part))
            .toList();
    List<UserView> page =
        matching.stream()
            .filter(user -> user.name().compareTo(after) > 0)
            .limit(limit)
            .map(UserView::of)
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
    return UserView.of(existing(users(), name));
  }

  /**
   * Creates or changes a user. Absent settings stay unchanged.
   *
   * @param name the user's name
   */
  @PutMapping("/{name}")
  @AnsweredBy(AnsweredBy.RouteTarget.EACH_BROKER)
  @RequiresRole(Role.ADMIN)
  ResponseEntity<UserView> put(@PathVariable String name, @RequestBody UserRequest request) {
    caller.recordReason(request.reason());
    Optional<User> before = users().find(name);
    User updated =
        request.applied(
            before.orElse(new User(name, new Secret(""), User.Type.NORMAL, User.Status.ENABLED)));
    if (before.isEmpty()) {
      users().create(updated);
    } else {
      users().change(updated);
    }
    boolean sameLogin =
        before.filter(old -> old.secret().equals(updated.secret())).isPresent()
            && updated.status() == User.Status.ENABLED;
    if (!sameLogin) {
      sessions.endAllOf(name);
    }
    return ResponseEntity.status(before.isPresent() ? HttpStatus.OK : HttpStatus.CREATED)
        .body(UserView.of(updated));
  }

  /**
   * Deletes a user and the user's permissions.
   *
   * @param name the user's name
   */
  @DeleteMapping("/{name}")
  @AnsweredBy(AnsweredBy.RouteTarget.EACH_BROKER)
  @RequiresRole(Role.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void delete(@PathVariable String name) {
    User _ = existing(users(), name);
    users().delete(name);
    sessions.endAllOf(name);
  }

  private Users users() {
    return brokers.current().authority().users();
  }

  /** Returns the user with this name, or rejects the request if there is none. */
  static User existing(Users users, String name) {
    return users
        .find(name)
        .orElseThrow(() ->
            ApiException.notFound(
                "USER_NOT_FOUND",
                "There is no user " + name,
                "List users with './mq user list', create one with './mq user set " + name + "'."));
  }
}
