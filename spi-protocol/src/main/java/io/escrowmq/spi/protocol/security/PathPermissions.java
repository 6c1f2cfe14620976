package io.escrowmq.spi.protocol.security;

import static io.escrowmq.spi.protocol.security.PathLevels.ALL;
import static io.escrowmq.spi.protocol.security.PathLevels.ONE;

import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.storage.Internal;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The permissions of one client on device paths. Immutable.
 *
 * <p>A filter with wildcards matches infinitely many paths, so only sample paths are checked. A
 * sample is built by replacing the filter's wildcards with the levels of an ACL entry. A {@code +}
 * that remains in a sample stands for any level that no entry names.
 */
@Internal
public final class PathPermissions {

  private final Principal user;
  private final InetAddress from;
  private final String clientId;

  PathPermissions(Principal user, InetAddress from, String clientId) {
    this.user = user;
    this.from = from;
    this.clientId = clientId;
  }

  /** Returns the reason why the action is not allowed on the path, or empty if it is allowed. */
  public Optional<String> refusal(String path, Action action) {
    return user.refusalOfPath(
        new Need(PathLevels.resourceOf(path), action), from, decisive(path, action));
  }

  /**
   * Whether the client may read at least one path that the filter matches. Only {@code Path}
   * entries and entries with a wildcard or placeholder supply the sample paths.
   */
  public boolean mayReadSome(String filter) {
    List<String> levels = PathLevels.of(filter);
    return ruleFilters(Decision.ALLOW)
        .map(pattern -> samplePath(levels, pattern))
        .anyMatch(path -> refusal(path, Action.SUB).isEmpty());
  }

  /** Returns the reason why some path of the filter may not be read, or empty if all may be. */
  public Optional<String> refusalToReadAll(String filter) {
    List<String> levels = PathLevels.of(filter);
    return Stream.concat(unnamedPaths(levels), deniedSamples(levels))
        .flatMap(path -> refusal(path, Action.SUB).stream())
        .findFirst();
  }

  /**
   * Returns an entry that denies reading a path of the topic, or null if there is none. A reader of
   * the whole topic would see the messages of that path.
   */
  static @Nullable PolicyEntry denialWithin(Principal user, String topic, InetAddress from) {
    String level = PathLevels.fromName(topic).orElse(null);
    if (level == null) {
      return null;
    }
    // A client chooses its id. This id also matches an entry whose first level is %c.
    PathPermissions paths = new PathPermissions(user, from, level.isEmpty() ? "client" : level);
    for (String path : paths.deniedSamples(List.of(level, ALL)).toList()) {
      for (Action action : List.of(Action.SUB, Action.GET)) {
        PolicyEntry entry = paths.decisive(path, action);
        if (entry != null && entry.decision() == Decision.DENY && entry.resources().isForPaths()) {
          return entry;
        }
      }
    }
    return null;
  }

  private @Nullable PolicyEntry decisive(String path, Action action) {
    return user.decisive(
        new AclEntryIndex.PathRequest(
            PathLevels.resourceOf(path), path, action, from, user.name(), clientId));
  }

  /** Returns a path of the filter for each denying entry, which matches it if it matches any. */
  private Stream<String> deniedSamples(List<String> filter) {
    return Stream.concat(
            ruleFilters(Decision.DENY), user.deniedTopics().stream().map(PathPermissions::asFilter))
        .map(pattern -> samplePath(filter, pattern));
  }

  private Stream<List<String>> ruleFilters(Decision decision) {
    return user.pathRules()
        .filter(rule -> rule.entry().decision() == decision)
        .flatMap(rule -> rule.filterFor(user.name(), clientId).stream());
  }

  private static List<String> asFilter(ResourcePattern pattern) {
    boolean open = pattern.match() == ResourcePattern.Match.PREFIXED;
    return PathLevels.of(pattern.name() + (open ? ONE : ""));
  }

  /**
   * Returns sample paths that stand for the filter's matches that no ACL entry names. A trailing
   * {@code #} yields one sample for each depth that the rules can distinguish.
   */
  private Stream<String> unnamedPaths(List<String> filter) {
    if (!filter.getLast().equals(ALL)) {
      return Stream.of(String.join("/", filter));
    }
    int deepest = user.pathRules().mapToInt(rule -> rule.levels().size()).max().orElse(0);
    List<String> parent = filter.subList(0, filter.size() - 1);
    return IntStream.rangeClosed(parent.isEmpty() ? 1 : 0, deepest + 1)
        .mapToObj(depth -> {
          List<String> path = new ArrayList<>(parent);
          path.addAll(Collections.nCopies(depth, ONE));
          return String.join("/", path);
        });
  }

  /**
   * Fills the filter's wildcards from a pattern. If the pattern matches any path of the filter, the
   * pattern also matches the returned path.
   */
  private static String samplePath(List<String> filter, List<String> pattern) {
    List<String> named =
        pattern.getLast().equals(ALL) ? pattern.subList(0, pattern.size() - 1) : pattern;
    List<String> path = new ArrayList<>();
    for (String level : filter) {
      List<String> rest = named.subList(Math.min(path.size(), named.size()), named.size());
      if (level.equals(ALL)) {
        path.addAll(rest);
      } else {
        path.add(level.equals(ONE) && !rest.isEmpty() ? rest.getFirst() : level);
      }
    }
    return path.isEmpty() ? ONE : String.join("/", path);
  }
}
