package io.escrowmq.spi.protocol.security;

import static io.escrowmq.spi.protocol.security.PathLevels.ALL;
import static io.escrowmq.spi.protocol.security.PathLevels.ONE;

import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.protocol.security.ResourcePattern.Match;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An ACL entry as an MQTT topic filter, which applies to device paths only. Immutable.
 *
 * @param levels the filter's levels, which may contain {@code %u} and {@code %c}
 */
record PathRule(PolicyEntry entry, List<String> levels) {

  private static final String USER = "%u";
  private static final String CLIENT = "%c";
  private static final Pattern PLACEHOLDER = Pattern.compile("%[uc]");

  /**
   * The prefixes of MQTT's reserved paths and of the server's own topics. A wildcard or placeholder
   * in an entry's first level never grants access to them.
   */
  private static final List<String> RESERVED_PREFIXES = List.of("$", "EMQ_", "RMQ_");

  /** The result of {@link #rank} for a path that the rule does not match. */
  static final int NO_MATCH = -1;

  /**
   * Whether the pattern has MQTT wildcards or placeholders, and so must be compiled to a {@code
   * PathRule} instead of being compared with resource names.
   */
  static boolean isNeededFor(ResourcePattern pattern) {
    if (pattern.type() != ResourceType.TOPIC || pattern.match() == Match.ANY) {
      return false;
    }
    List<String> levels = PathLevels.of(pattern.nameWithoutSubtree());
    return pattern.match() == Match.FILTER
        || levels.contains(ONE)
        || levels.contains(ALL)
        || isPlaceholder(levels.getFirst())
        || levels.stream().skip(1).anyMatch(level -> PLACEHOLDER.matcher(level).find());
  }

  /**
   * Whether the level is exactly {@code %u} or {@code %c}. Only this form counts as a placeholder
   * in a path's first level, because topic names may contain {@code %}.
   */
  static boolean isPlaceholder(String level) {
    return level.equals(USER) || level.equals(CLIENT);
  }

  /** Compiles an entry for which {@link #isNeededFor} is true. */
  static PathRule of(PolicyEntry entry) {
    ResourcePattern pattern = entry.resources();
    List<String> levels = new ArrayList<>(PathLevels.of(pattern.name()));
    if (pattern.match() == Match.PREFIXED && levels.getLast().isEmpty()) {
      levels.set(levels.size() - 1, ONE);
    }
    if (pattern.match() != Match.FILTER && !levels.getLast().equals(ALL)) {
      levels.add(ALL); // a "Topic:" entry also covers all paths below its name
    }
    return new PathRule(entry, List.copyOf(levels));
  }

  /**
   * Returns the filter for one client. Empty if a placeholder's value is absent, or would change
   * the structure of the filter.
   */
  Optional<List<String>> filterFor(String user, String clientId) {
    List<String> filter = new ArrayList<>(levels.size());
    for (String level : levels) {
      boolean substitutes = isPlaceholder(level) || (!filter.isEmpty() && level.indexOf('%') >= 0);
      if (!substitutes) {
        filter.add(level);
      } else if ((level.contains(USER) && !isLevel(user))
          || (level.contains(CLIENT) && !isLevel(clientId))) {
        return Optional.empty();
      } else {
        filter.add(substitute(level, user, clientId));
      }
    }
    return Optional.of(filter);
  }

  private static String substitute(String level, String user, String clientId) {
    return PLACEHOLDER
        .matcher(level)
        .replaceAll(
            found -> Matcher.quoteReplacement(found.group().equals(USER) ? user : clientId));
  }

  private static boolean isLevel(String value) {
    return !value.isEmpty() && !value.contains("/") && !PathLevels.hasWildcard(value);
  }

  /**
   * Returns the specificity of this rule for a path, on the scale of {@link ResourcePattern#rank},
   * or {@link #NO_MATCH}. For an allowing entry, only the levels before the first wildcard count. A
   * denying {@code Path} entry has the highest possible rank.
   */
  int rank(List<String> path, String user, String clientId) {
    List<String> filter = filterFor(user, clientId).orElse(List.of());
    if (filter.isEmpty() || !matches(filter, path)) {
      return NO_MATCH;
    }
    boolean denies = entry.decision() == Decision.DENY;
    if (denies && entry.resources().match() == Match.FILTER) {
      return Integer.MAX_VALUE;
    }
    int named = filter.getLast().equals(ALL) ? filter.size() - 1 : filter.size();
    int wildcard = filter.indexOf(ONE);
    return denies || wildcard < 0
        ? ResourcePattern.rankOfLevels(path, named)
        : Math.min(ResourcePattern.rankOfLevels(path, wildcard) + 1, ResourcePattern.LITERAL_RANK);
  }

  private boolean matches(List<String> filter, List<String> path) {
    if (!matchesFirstLevel(filter.getFirst(), path.getFirst())) {
      return false;
    }
    for (int i = 0; i < filter.size(); i++) {
      String level = filter.get(i);
      if (level.equals(ALL)) {
        return true;
      }
      if (i == path.size() || !(i == 0 || level.equals(ONE) || level.equals(path.get(i)))) {
        return false;
      }
    }
    return filter.size() == path.size();
  }

  /**
   * Matches the first level of a path. The entry may spell that level literally, or percent-encoded
   * as in the topic's name.
   */
  private boolean matchesFirstLevel(String wanted, String level) {
    boolean wildcard = wanted.equals(ONE) || wanted.equals(ALL);
    if (!wildcard && !isPlaceholder(levels.getFirst())) {
      return wanted.equals(level)
          || (wanted.indexOf('%') >= 0 && wanted.equals(PathLevels.toName(level)));
    }
    boolean reserved = RESERVED_PREFIXES.stream().anyMatch(level::startsWith);
    return (wildcard || wanted.equals(level)) && (!reserved || entry.decision() == Decision.DENY);
  }
}
