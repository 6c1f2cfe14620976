package io.escrowmq.spi.protocol.security;

import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Administration of users. Blocking; errors are reported like those of the other broker services.
 * The calling code must already have authorized the caller. Changes are durable when a method
 * returns, and apply to every later request.
 */
public interface Users {

  /** Returns the user with this name. */
  Optional<User> find(String name);

  /** All users, in name order. */
  List<User> list();

  /**
   * Adds a user. Rejected as an invalid parameter if the name is in use or not allowed, or if the
   * secret is empty.
   */
  void create(User user);

  /**
   * Replaces the user with the same name. Rejected as an invalid parameter if the user does not
   * exist, and as an illegal operation if the user is defined in the server's settings.
   */
  void change(User user);

  /**
   * Like {@link #change}, but reads and writes the user in one operation, and returns the new user.
   * The default method is not atomic.
   *
   * @param change gets the current user; throws if a precondition fails
   * @throws RuntimeException if the user does not exist
   */
  default User update(String name, UnaryOperator<User> change) {
    User after =
        change.apply(
            find(name).orElseThrow(() -> new NoSuchElementException("there is no user " + name)));
    change(after);
    return after;
  }

  /**
   * Deletes a user and the user's access control list; does nothing if the user does not exist.
   * Rejected as an illegal operation if the user is defined in the server's settings.
   */
  void delete(String name);
}
