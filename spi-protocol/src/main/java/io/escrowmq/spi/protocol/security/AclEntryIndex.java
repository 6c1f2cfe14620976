package io.escrowmq.spi.protocol.security;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entries of an access control list, prepared for checks. Immutable.
 *
 * @param byName the entries that match by resource name, with one copy for each of their {@link
 *     ResourcePattern#spellings}
 * @param pathRules the entries that apply to device paths only
 * @param sharedRules the entries of {@link Acl#ALL_DEVICES}, which never override a denial by the
 *     user's own entries
 */
record AclEntryIndex(
    List<PolicyEntry> byName, List<PathRule> pathRules, List<PathRule> sharedRules) {

  static AclEntryIndex of(List<PolicyEntry> entries) {
    List<PolicyEntry> byName = new ArrayList<>();
    List<PathRule> pathRules = new ArrayList<>();
    for (PolicyEntry entry : entries) {
      if (PathRule.isNeededFor(entry.resources())) {
        pathRules.add(PathRule.of(entry));
      } else {
        for (ResourcePattern spelling : entry.resources().spellings()) {
          byName.add(new PolicyEntry(spelling, entry.actions(), entry.sources(), entry.decision()));
        }
      }
    }
    return new AclEntryIndex(List.copyOf(byName), List.copyOf(pathRules), List.of());
  }

  /** Indexes the entries of several lists as one list. */
  static AclEntryIndex of(List<Acl> lists, Acl.Policy policy) {
    return of(lists.stream().flatMap(list -> list.entries(policy).stream()).toList());
  }

  /** Returns a copy whose shared rules are the path rules of the other list. */
  AclEntryIndex withPathRulesOf(AclEntryIndex other) {
    return new AclEntryIndex(byName, pathRules, other.pathRules);
  }

  Stream<PolicyEntry> all() {
    return Stream.concat(byName.stream(), allPathRules().map(PathRule::entry));
  }

  Stream<PathRule> allPathRules() {
    return Stream.concat(pathRules.stream(), sharedRules.stream());
  }

  /** Whether an entry may deny reading a part of a topic. */
  boolean deniesReadingPaths() {
    return all().anyMatch(entry -> entry.deniesReading() && entry.resources().isForPaths());
  }

  /** Returns the most specific entry that matches by name, or null if none does. */
  @Nullable PolicyEntry decisive(Resource resource, Action action, InetAddress from) {
    PolicyEntry best = null;
    for (PolicyEntry entry : byName) {
      if (entry.matches(resource, action, from)
          && (best == null || entry.takesPrecedenceOver(best, resource))) {
        best = entry;
      }
    }
    return best;
  }

  /**
   * A device's request for a path.
   *
   * @param resource the same path as a topic resource, with the first level percent-encoded
   */
  record PathRequest(
      Resource resource,
      String path,
      Action action,
      InetAddress from,
      String user,
      String clientId) {}

  /**
   * Returns the most specific entry that matches, by name or as a path rule, or null if none does.
   */
  @Nullable PolicyEntry decisive(PathRequest request) {
    PolicyEntry named = decisive(request.resource(), request.action(), request.from());
    if (pathRules.isEmpty() && sharedRules.isEmpty()) {
      return named;
    }
    List<String> path = PathLevels.of(request.path());
    int rank = named == null ? PathRule.NO_MATCH : named.resources().rank(request.resource());
    RankedEntry own = best(new RankedEntry(named, rank), pathRules, request, path);
    return own.denies() ? own.entry() : best(own, sharedRules, request, path).entry();
  }

  private record RankedEntry(@Nullable PolicyEntry entry, int rank) {
    boolean denies() {
      return entry != null && entry.decision() == PolicyEntry.Decision.DENY;
    }
  }

  private static RankedEntry best(
      RankedEntry first, List<PathRule> rules, PathRequest request, List<String> path) {
    RankedEntry best = first;
    for (PathRule rule : rules) {
      if (rule.entry().appliesTo(request.action(), request.from())) {
        RankedEntry next =
            new RankedEntry(rule.entry(), rule.rank(path, request.user(), request.clientId()));
        boolean ties = next.rank() == best.rank() && next.rank() != PathRule.NO_MATCH;
        best = next.rank() > best.rank() || (ties && next.denies()) ? next : best;
      }
    }
    return best;
  }
}
