package io.escrowmq.spi.protocol.security;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The resources to which an entry applies: {@code *} for all, {@code Topic:*} for all of a type,
 * {@code Topic:orders-*} for a prefix, and {@code Topic:orders} for one resource. A topic's name
 * may continue as a device path, with MQTT's wildcards and the placeholders {@code %u} and {@code
 * %c}; such a pattern also covers the paths below it. In contrast, {@code Path:plant/+/temp}
 * matches only the paths that the MQTT filter matches.
 *
 * @param type null for every type
 * @param match how names are compared
 * @param name the name or prefix; empty if every name matches
 */
public record ResourcePattern(@Nullable ResourceType type, Match match, String name) {

  private static final String ANY = "*";

  /**
   * The rank of an exact name. The value exceeds the length of any name, so an exact name outranks
   * every prefix.
   */
  static final int LITERAL_RANK = 1 << 16;

  private static final String PATH_LABEL = "Path";
  private static final String SUBTREE = "/#";

  /** How names are compared. */
  public enum Match {
    LITERAL,
    PREFIXED,
    ANY,
    /** An MQTT filter, which matches device paths and no other resource. */
    FILTER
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
    if (text.substring(0, colon).equalsIgnoreCase(PATH_LABEL)) {
      return name.contains(ANY)
          ? Optional.empty()
          : Optional.of(new ResourcePattern(ResourceType.TOPIC, Match.FILTER, name));
    }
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

  /** Returns the name without a final {@code /#}, which a literal pattern implies. */
  String nameWithoutSubtree() {
    return match == Match.LITERAL && type == ResourceType.TOPIC && name.endsWith(SUBTREE)
        ? name.substring(0, name.length() - SUBTREE.length())
        : name;
  }

  /**
   * Returns this pattern as written and, if different, with its first level percent-encoded.
   * Devices may use characters in a path's first level, or in the group of a shared subscription,
   * that are percent-encoded in the name of the topic or group.
   */
  List<ResourcePattern> spellings() {
    if (type == null || type == ResourceType.CLUSTER || match == Match.ANY) {
      return List.of(this);
    }
    String written = nameWithoutSubtree();
    int slash = written.indexOf('/');
    String first = slash < 0 ? written : written.substring(0, slash);
    // A name with a percent sign and no slash, such as %DLQ%billing, is already a topic name and is
    // not encoded again.
    boolean isEncoded = slash < 0 && first.contains("%");
    String encoded =
        isEncoded ? written : PathLevels.toName(first) + written.substring(first.length());
    return Stream.of(written, encoded)
        .distinct()
        .map(spelling -> new ResourcePattern(type, match, spelling))
        .toList();
  }

  /** Whether the pattern names device paths, and not whole topics. */
  boolean isForPaths() {
    return nameWithoutSubtree().contains("/") || PathRule.isNeededFor(this);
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
          case FILTER -> false;
          case LITERAL -> resource.name().equals(name) || isAncestorOf(resource);
          case PREFIXED -> resource.name().startsWith(name);
        };
  }

  /**
   * Whether the resource is a device path below this pattern's topic or path, which the pattern
   * also covers.
   */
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
      case ANY, FILTER -> 1;
      case PREFIXED -> 2 + name.length();
      case LITERAL -> isAncestorOf(resource) ? 3 + name.length() : LITERAL_RANK;
    };
  }

  /** Returns the {@link #rank} of a literal pattern that names this many levels of the path. */
  static int rankOfLevels(List<String> path, int levels) {
    if (levels == 0 || levels >= path.size()) {
      return levels == 0 ? 1 : LITERAL_RANK;
    }
    int length = PathLevels.toName(path.getFirst()).length();
    for (String level : path.subList(1, levels)) {
      length += 1 + level.length();
    }
    return 3 + length;
  }

  /** Returns the form that operators write. */
  public String text() {
    if (type == null) {
      return ANY;
    }
    return (match == Match.FILTER ? PATH_LABEL : type.label())
        + ":"
        + switch (match) {
          case ANY -> ANY;
          case PREFIXED -> name + ANY;
          case LITERAL, FILTER -> name;
        };
  }
}
