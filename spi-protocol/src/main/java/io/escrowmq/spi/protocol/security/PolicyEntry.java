package io.escrowmq.spi.protocol.security;

import java.net.InetAddress;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * An ACL entry, which allows or denies actions on resources for requests from certain addresses.
 *
 * @param actions at least one
 * @param sources empty for all addresses
 */
public record PolicyEntry(
    ResourcePattern resources, Set<Action> actions, List<AddressRange> sources, Decision decision) {

  /** The effect of an entry. */
  public enum Decision {
    ALLOW("Allow"),
    DENY("Deny");

    private final String label;

    Decision(String label) {
      this.label = label;
    }

    /** Returns the name that operators use. */
    public String label() {
      return label;
    }
  }

  public PolicyEntry {
    if (actions.isEmpty()) {
      throw new IllegalArgumentException(
          "the ACL entry for " + resources.text() + " has no actions");
    }
    actions = Set.copyOf(actions);
    sources = List.copyOf(sources);
  }

  boolean matches(Resource resource, Action action, InetAddress from) {
    return resources.matches(resource) && appliesTo(action, from);
  }

  boolean appliesTo(Action action, InetAddress from) {
    return (actions.contains(action) || actions.contains(Action.ALL))
        && (sources.isEmpty() || sources.stream().anyMatch(range -> range.contains(from)));
  }

  boolean deniesReading() {
    return decision == Decision.DENY
        && (actions.contains(Action.SUB)
            || actions.contains(Action.GET)
            || actions.contains(Action.ALL));
  }

  /** Whether this entry takes precedence when both entries match. */
  boolean takesPrecedenceOver(PolicyEntry other, Resource resource) {
    int rank = Integer.compare(resources.rank(resource), other.resources().rank(resource));
    return rank > 0 || (rank == 0 && decision == Decision.DENY);
  }

  boolean hasSameScope(PolicyEntry other) {
    return resources.equals(other.resources)
        && Set.copyOf(sources).equals(Set.copyOf(other.sources));
  }

  /** Returns this entry without some actions, or empty if no action remains. */
  Optional<PolicyEntry> without(Set<Action> removed) {
    Set<Action> left = expanded(actions);
    left.removeAll(expanded(removed));
    return left.isEmpty()
        ? Optional.empty()
        : Optional.of(new PolicyEntry(resources, left, sources, decision));
  }

  private static Set<Action> expanded(Set<Action> actions) {
    return actions.contains(Action.ALL)
        ? EnumSet.complementOf(EnumSet.of(Action.ALL))
        : EnumSet.copyOf(actions);
  }
}
