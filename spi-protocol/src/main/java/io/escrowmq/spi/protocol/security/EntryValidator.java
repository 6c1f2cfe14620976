package io.escrowmq.spi.protocol.security;

import io.escrowmq.spi.protocol.security.ResourcePattern.Match;
import io.escrowmq.spi.storage.Internal;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Detects ACL entries that are well-formed but would not match as intended, such as one with a
 * misplaced wildcard. Stateless.
 */
@Internal
public final class EntryValidator {

  private static final Set<Action> DEVICE_ACTIONS = Set.of(Action.PUB, Action.SUB, Action.ALL);

  /** The separators of lists, and a repeated resource type. */
  private static final Pattern LIST_SYNTAX = Pattern.compile("[,;\\s]|(?i:topic|group|cluster):");

  /**
   * The syntax of regular expressions and shell patterns, and quotes. A dot or dollar sign counts
   * only at the end.
   */
  private static final Pattern EXPRESSION_SYNTAX = Pattern.compile("[\\^?\\\\()\\[\\]{}\"']|[.$]$");

  /** Why an entry is refused, and how to write the entry instead. */
  public record Problem(String cause, String remedy) {}

  private EntryValidator() {}

  /** Returns the problem of an entry in the list of this user, or empty if the entry is valid. */
  public static Optional<Problem> problemOf(String user, PolicyEntry entry) {
    ResourcePattern pattern = entry.resources();
    boolean forDevices = PathRule.isNeededFor(pattern);
    if (user.equals(Acl.ALL_DEVICES) && !forDevices) {
      return problem(
          pattern,
          "cannot apply to all users",
          "The list of '*' takes only device paths. Write, for example, Path:news/#.");
    }
    if (forDevices && !DEVICE_ACTIONS.containsAll(entry.actions())) {
      return problem(
          pattern, "is a device path, which has only the actions Pub and Sub", "Use Pub or Sub.");
    }
    if (hasEmbeddedPlaceholder(pattern)) {
      return problem(
          pattern,
          "has a placeholder inside a name",
          "Write %u or %c as the whole first level, or in a later level of a path.");
    }
    Optional<Problem> ofSyntax =
        pattern.type() == ResourceType.TOPIC
            ? ofForeignSyntax(pattern).or(() -> ofWildcards(pattern, forDevices))
            : ofOtherName(pattern);
    return ofSyntax.or(() -> ofPlainName(pattern)).or(() -> ofDenial(entry));
  }

  /**
   * Detects lists and expressions. Only a device can use their characters in a name, which is then
   * percent-encoded.
   */
  private static Optional<Problem> ofPlainName(ResourcePattern pattern) {
    String name = pattern.name();
    if (pattern.match() == Match.FILTER || name.contains("/") || name.equals("$")) {
      return Optional.empty();
    }
    String forDevices =
        " If devices really use this name, write it as "
            + new ResourcePattern(pattern.type(), pattern.match(), PathLevels.toName(name)).text()
            + ".";
    if (LIST_SYNTAX.matcher(name).find()) {
      return problem(
          pattern,
          "is a list, so it matches none of the listed names",
          "Write one entry for each resource." + forDevices);
    }
    return EXPRESSION_SYNTAX.matcher(name).find()
        ? problem(
            pattern,
            "is not a name or a prefix; regular expressions are not supported",
            "Write a name, or a prefix followed by *, such as Topic:orders*." + forDevices)
        : Optional.empty();
  }

  /**
   * Detects denials that no request is checked against. Such allowances are harmless, and usual in
   * RocketMQ's lists.
   */
  private static Optional<Problem> ofDenial(PolicyEntry entry) {
    ResourcePattern pattern = entry.resources();
    if (entry.decision() != PolicyEntry.Decision.DENY) {
      return Optional.empty();
    }
    if (pattern.type() == ResourceType.TOPIC && pattern.name().startsWith("%RETRY%")) {
      return problem(
          pattern,
          "is a retry topic, which has the permissions of its group",
          "Deny Group:NAME instead.");
    }
    return pattern.type() == ResourceType.CLUSTER
            && Set.of(Action.PUB, Action.SUB).containsAll(entry.actions())
        ? problem(pattern, "has neither the action Pub nor Sub", "Deny Topic:* instead.")
        : Optional.empty();
  }

  /**
   * Whether the first level combines {@code %u} or {@code %c} with other text. In a plain topic
   * name only a trailing placeholder counts, because a percent sign also separates the namespace,
   * as in {@code shop%users}.
   */
  private static boolean hasEmbeddedPlaceholder(ResourcePattern pattern) {
    String first = PathLevels.of(pattern.name()).getFirst();
    boolean isPath = pattern.match() == Match.FILTER || pattern.name().contains("/");
    return !PathRule.isPlaceholder(first)
        && (isPath || pattern.match() == Match.LITERAL)
        && Stream.of("%u", "%c").anyMatch(it -> isPath ? first.contains(it) : first.endsWith(it));
  }

  private static Optional<Problem> ofOtherName(ResourcePattern pattern) {
    String name = pattern.name();
    return PathLevels.hasWildcard(name) || PathRule.isPlaceholder(name)
        ? problem(
            pattern,
            "has a wildcard or placeholder that only device paths support",
            "Write a name, or a prefix followed by *.")
        : Optional.empty();
  }

  private static Optional<Problem> ofForeignSyntax(ResourcePattern pattern) {
    String name = pattern.name();
    if (name.contains("${")
        || PathLevels.of(name).stream().anyMatch(Set.of("%U", "%C")::contains)) {
      return problem(
          pattern, "has an unknown placeholder", "Write %u for the user and %c for the client id.");
    }
    if (name.startsWith("$share/")) {
      return problem(
          pattern,
          "is a shared subscription",
          "Write one entry for the filter, without $share/GROUP/, and one for Group:GROUP.");
    }
    if (!name.strip().equals(name) || name.chars().anyMatch(Character::isISOControl)) {
      return problem(
          pattern, "has a control character, or a space at an end", "Remove that character.");
    }
    return pattern.match() == Match.LITERAL && name.endsWith("/")
        ? problem(
            pattern,
            "ends with a slash, so it would match only paths with an empty level there",
            "For the whole subtree, omit the slash. For the empty level, write Path:" + name + ".")
        : Optional.empty();
  }

  private static Optional<Problem> ofWildcards(ResourcePattern pattern, boolean forDevices) {
    List<String> levels = PathLevels.of(pattern.name());
    for (int i = 0; i < levels.size(); i++) {
      if (PathLevels.hasMisplacedWildcard(levels, i) && !levels.get(i).startsWith("%RETRY%")) {
        return problem(
            pattern,
            "has a wildcard in the wrong place",
            "Write + as a level of its own, and # as the last level.");
      }
    }
    return forDevices && pattern.match() == Match.PREFIXED && !levels.getLast().isEmpty()
        ? problem(
            pattern,
            "combines a prefix with a wildcard or placeholder",
            "Write whole levels, with + for one level and # for the remaining levels.")
        : Optional.empty();
  }

  private static Optional<Problem> problem(ResourcePattern pattern, String cause, String remedy) {
    return Optional.of(new Problem("the resource " + pattern.text() + " " + cause, remedy));
  }
}
