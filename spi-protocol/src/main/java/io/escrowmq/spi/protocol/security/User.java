package io.escrowmq.spi.protocol.security;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A user account.
 *
 * @param name the access key of RocketMQ clients
 * @param secret the key for signatures
 * @param roles the user's operator roles; a super user needs none
 */
public record User(String name, Secret secret, Type type, Status status, Set<Role> roles) {

  /** The maximum number of users of a broker, which bounds their memory. */
  public static final int MAX_USERS = 10_000;

  /** The minimum number of characters in a secret that an operator chooses. */
  public static final int MIN_SECRET_LENGTH = 8;

  /** The maximum number of characters in a secret. */
  public static final int MAX_SECRET_LENGTH = 1024;

  /** Describes the valid user names. */
  public static final String NAME_RULE = "1 to 64 letters, digits and _ . @ % | : -";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_.@%|:-]{1,64}");

  public User {
    roles = roles.isEmpty() ? Set.of() : Collections.unmodifiableSet(EnumSet.copyOf(roles));
  }

  /** Creates a user without roles. */
  public User(String name, Secret secret, Type type, Status status) {
    this(name, secret, type, status, Set.of());
  }

  /** Whether a user may have this name. */
  public static boolean isValidName(String name) {
    return NAME.matcher(name).matches();
  }

  /** The permissions that a user has without an access control list. */
  public enum Type {
    /** All permissions. */
    SUPER("Super"),
    /** No permissions. */
    NORMAL("Normal");

    private final String label;

    Type(String label) {
      this.label = label;
    }

    /** Returns the name that operators use. */
    public String label() {
      return label;
    }
  }

  /** Whether a user may log in. */
  public enum Status {
    ENABLED("enable"),
    DISABLED("disable");

    private final String label;

    Status(String label) {
      this.label = label;
    }

    /** Returns the name that operators use. */
    public String label() {
      return label;
    }
  }
}
