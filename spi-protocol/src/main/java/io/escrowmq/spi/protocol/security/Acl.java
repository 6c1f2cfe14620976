package io.escrowmq.spi.protocol.security;

import java.util.ArrayList;
import java.util.List;

/**
 * A user's access control list. The entries of {@code defaults} apply only if no entry of {@code
 * custom} matches.
 *
 * @param user the user name
 */
public record Acl(String user, List<PolicyEntry> custom, List<PolicyEntry> defaults) {

  /**
   * The user name of a special list whose entries apply to every normal user, in addition to that
   * user's own entries. This list may contain only entries for device paths.
   */
  public static final String ALL_DEVICES = "*";

  /** Selects one of the two entry lists. */
  public enum Policy {
    CUSTOM,
    DEFAULT
  }

  public Acl {
    custom = List.copyOf(custom);
    defaults = List.copyOf(defaults);
  }

  /** The entries of a list. */
  public List<PolicyEntry> entries(Policy policy) {
    return switch (policy) {
      case CUSTOM -> custom;
      case DEFAULT -> defaults;
    };
  }

  /** Whether there are no entries. */
  public boolean isEmpty() {
    return custom.isEmpty() && defaults.isEmpty();
  }

  /**
   * Returns a copy with these entries added. An entry replaces an existing entry for the same
   * resources.
   */
  public Acl with(Policy policy, List<PolicyEntry> added) {
    List<PolicyEntry> merged = new ArrayList<>(entries(policy));
    for (PolicyEntry entry : added) {
      merged.removeIf(old -> old.resources().equals(entry.resources()));
      merged.add(entry);
    }
    return replaced(policy, merged);
  }

  /** Returns a copy without the entry for exactly these resources. */
  public Acl without(Policy policy, ResourcePattern resources) {
    return replaced(
        policy,
        entries(policy).stream().filter(entry -> !entry.resources().equals(resources)).toList());
  }

  private Acl replaced(Policy policy, List<PolicyEntry> entries) {
    return switch (policy) {
      case CUSTOM -> new Acl(user, entries, defaults);
      case DEFAULT -> new Acl(user, custom, entries);
    };
  }
}
