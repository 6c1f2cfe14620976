package io.escrowmq.server.rest.access;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.Doors;
import io.escrowmq.server.rest.Needs;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.sessions.Sessions;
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

/**
 * Manages users. Secrets are accepted but never returned.
 */
@RestController
@Needs(Role.LOOK)
@AnsweredBy(AnsweredBy.Who.ANY_BROKER)
@RequestMapping("/api/v1/users")
record UserController(Doors doors, RestCaller caller, Sessions sessions) {

  private static final int MOST = 500;

  /**
   * A user.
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
   * @param total the number of matching users on all pages
   * @param nextCursor the cursor of the next page; absent on the last page
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record UserList(List<UserView> users, int total, @Nullable String nextCursor) {}

  /**
   * The filter for users. Without a limit, all users are returned on one page.
   */
  record Question(@Nullable Integer limit, @Nullable String cursor, @Nullable String search) {}

  /**
   * The requested settings of a user. An absent setting stays unchanged, or gets its default for a new user.
   */
  record UserWish(
      @Nullable String secret,
      User.@Nullable Type type,
      @Nullable Boolean enabled,
      @Nullable Set<Role> roles,
      @Nullable String reason) {

    /**
     * Returns the user with these settings applied.
     */
    User applied(User before) {
      return new User(
          before.name(),
          secret == null ? before.secret() : new Secret(secret),
          type == null ? before.type() : type,
          enabled == null ? before.status() : enabled ? User.Status.ENABLED : User.Status.DISABLED,
          roles == null ? before.roles() : roles);
    }

    /**
     * Omits the secret.
     */
    @Override
    public String toString() {
      return "UserWish[" + type + ", " + enabled + ", " + roles + "]";
    }
  }

  /**
   * Lists the users without their secrets, sorted by name.
   */
  @GetMapping
  UserList list(Question question) {
    int limit = question.limit() == null ? Integer.MAX_VALUE : question.limit();
    if (limit < 1 || (question.limit() != null && limit > MOST)) {
      throw ApiException.invalid("'limit' is " + limit, "Use 1 to " + MOST + ".");
    }
    String part = question.search() == null ? "" : question.search().toLowerCase(Locale.ROOT);
    String after = question.cursor() == null ? "" : question.cursor();
    List<User> fitting =
        users().list().stream()
            .filter(user -> user.name().toLowerCase(Locale.ROOT).contains(part))
            .toList();
    List<UserView> page =
        fitting.stream()
            .filter(user -> user.name().compareTo(after) > 0)
            .limit(limit)
            .map(UserView::of)
            .toList();
    boolean more = !page.isEmpty() && fitting.getLast().name().compareTo(page.getLast().name()) > 0;
    return new UserList(page, fitting.size(), more ? page.getLast().name() : null);
  }

  /**
   * Returns a user.
   * @param name the user's name
   */
  @GetMapping("/{name}")
  UserView show(@PathVariable String name) {
    return UserView.of(existing(users(), name));
  }

  /**
   * Creates or changes a user. Absent settings stay unchanged.
   * @param name the user's name
   */
  @PutMapping("/{name}")
  @AnsweredBy(AnsweredBy.Who.EACH_BROKER)
  @Needs(Role.ADMIN)
  ResponseEntity<UserView> put(@PathVariable String name, @RequestBody UserWish wish) {
    caller.because(wish.reason());
    Optional<User> before = users().find(name);
    User wanted =
        wish.applied(
            before.orElse(new User(name, new Secret(""), User.Type.NORMAL, User.Status.ENABLED)));
    if (before.isEmpty()) {
      users().create(wanted);
    } else {
      users().change(wanted);
    }
    boolean sameLogin =
        before.filter(old -> old.secret().equals(wanted.secret())).isPresent()
            && wanted.status() == User.Status.ENABLED;
    if (!sameLogin) {
      sessions.endAllOf(name);
    }
    return ResponseEntity.status(before.isPresent() ? HttpStatus.OK : HttpStatus.CREATED)
        .body(UserView.of(wanted));
  }

  /**
   * Deletes a user and the user's permissions.
   * @param name the user's name
   */
  @DeleteMapping("/{name}")
  @AnsweredBy(AnsweredBy.Who.EACH_BROKER)
  @Needs(Role.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void delete(@PathVariable String name) {
    User _ = existing(users(), name);
    users().delete(name);
    sessions.endAllOf(name);
  }

  private Users users() {
    return doors.current().authority().users();
  }

  /**
   * Returns the user with this name, or rejects the request if there is none.
   */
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
