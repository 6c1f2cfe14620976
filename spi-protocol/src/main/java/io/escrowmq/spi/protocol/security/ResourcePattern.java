package io.escrowmq.spi.protocol.security;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The resources to which an entry applies: {@code *} for all, {@code Topic:*} for all of a type,
 * {@code Topic:orders-*} for a prefix, and {@code Topic:orders} for one resource.
 *
 * @param type null for every type
 * @param match how names are compared
 * @param name the name or prefix; empty if every name matches
 */
public record ResourcePattern(@Nullable ResourceType type, Match match, String name) {

  private static final String ANY = "*";

  /** Greater than the length of any name. */
  private static final int LITERAL_RANK = 1 << 16;

  /** How names are compared. */
  public enum Match {
    LITERAL,
    PREFIXED,
    ANY
  }

  /** Parses a pattern. Returns empty if the text is invalid. */
  public static Optional<ResourcePattern> parse(String text) {
    if (text.equals(ANY)) {
      return Optional.of(new ResourcePattern(null, Match.ANY, ""));
    }
    int colon = text.indexOf(':');
    if (colon < 0 || colon == text.length() - 1) {
      return Optional.empty();
    }
    String name = text.substring(colon + 1);
    return ResourceType.of(text.substring(0, colon)).flatMap(type -> of(type, name));
  }

  private static Optional<ResourcePattern> of(ResourceType type, String name) {
    if (name.equals(ANY)) {
      return Optional.of(new ResourcePattern(type, Match.ANY, ""));
    }
    int star = name.indexOf('*');
    if (star < 0) {
      return Optional.of(new ResourcePattern(type, Match.LITERAL, name));
    }
    return star == name.length() - 1
        ? Optional.of(new ResourcePattern(type, Match.PREFIXED, name.substring(0, star)))
        : Optional.empty();
  }

  /** Whether the pattern can match resources of this type. */
  boolean appliesTo(ResourceType wanted) {
    return type == null || type == wanted;
  }

  /** Whether the pattern matches the resource. */
  public boolean matches(Resource resource) {
    if (type == null) {
      return true;
    }
    return type == resource.type()
        && switch (match) {
          case ANY -> true;
          case LITERAL -> resource.name().equals(name) || isAncestorOf(resource);
          case PREFIXED -> resource.name().startsWith(name);
        };
  }

  /** A topic or device path also covers the paths below it. */
  private boolean isAncestorOf(Resource resource) {
    return type == ResourceType.TOPIC
        && resource.name().startsWith(name)
        && resource.name().startsWith("/", name.length());
  }

  /**
   * Returns the specificity of this pattern for a resource that it matches. Broader patterns rank
   * lower.
   */
  int rank(Resource resource) {
    if (type == null) {
      return 0;
    }
    return switch (match) {
      case ANY -> 1;
      case PREFIXED -> 2 + name.length();
      case LITERAL -> isAncestorOf(resource) ? 3 + name.length() : LITERAL_RANK;
    };
  }

  /** Returns the form that operators write. */
  public String text() {
    if (type == null) {
      return ANY;
    }
    return type.label()
        + ":"
        + switch (match) {
          case ANY -> ANY;
          case PREFIXED -> name + ANY;
          case LITERAL -> name;
        };
  }
}
