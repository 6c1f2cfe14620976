package io.escrowmq.migration;

import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.AddressRange;
import io.escrowmq.spi.protocol.security.EntryValidator;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.ResourceType;
import io.escrowmq.spi.protocol.security.User;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.rocketmq.remoting.protocol.body.AclInfo;
import org.apache.rocketmq.remoting.protocol.body.UserInfo;
import org.jspecify.annotations.Nullable;

/**
 * A user of RocketMQ's ACL 2.0.
 *
 * @param entries the entries of the custom policy
 * @param defaults the entries of the default policy
 */
record SourceUser(
    String name,
    String secret,
    boolean superUser,
    boolean enabled,
    Set<Entry> entries,
    Set<Entry> defaults) {

  /** An entry, as the target's routes take it. */
  record Entry(
      String resource, Set<String> actions, PolicyEntry.Decision decision, Set<String> addresses) {}

  static SourceUser of(UserInfo user, List<AclInfo> acls) {
    Set<Entry> entries = new HashSet<>();
    Set<Entry> defaults = new HashSet<>();
    acls.stream()
        .filter(it -> ("User:" + user.getUsername()).equals(it.getSubject()))
        .flatMap(it -> orEmpty(it.getPolicies()).stream())
        .forEach(policy ->
            orEmpty(policy.getEntries()).stream()
                .map(SourceUser::entry)
                .forEach(
                    ("Default".equalsIgnoreCase(policy.getPolicyType()) ? defaults : entries)
                        ::add));
    return new SourceUser(
        user.getUsername(),
        Objects.requireNonNullElse(user.getPassword(), ""),
        "Super".equalsIgnoreCase(user.getUserType()),
        !"disable".equalsIgnoreCase(user.getUserStatus()),
        entries,
        defaults);
  }

  private static Entry entry(AclInfo.PolicyEntryInfo entry) {
    return new Entry(
        String.valueOf(entry.getResource()),
        Set.copyOf(orEmpty(entry.getActions())),
        "Allow".equalsIgnoreCase(entry.getDecision())
            ? PolicyEntry.Decision.ALLOW
            : PolicyEntry.Decision.DENY,
        Set.copyOf(orEmpty(entry.getSourceIps())));
  }

  private static <T> List<T> orEmpty(@Nullable List<T> list) {
    return list == null ? List.of() : list;
  }

  /** Returns the reason why the target cannot have exactly this user. */
  Optional<String> problem() {
    if (!User.isValidName(name)) {
      return Optional.of("a name has " + User.NAME_RULE);
    }
    if (secret.matches("\\**")) {
      return Optional.of("RocketMQ does not reveal the secret");
    }
    return Stream.concat(entries.stream(), defaults.stream())
        .flatMap(it -> problem(it).stream())
        .findFirst();
  }

  private Optional<String> problem(Entry entry) {
    Optional<ResourcePattern> resource = ResourcePattern.parse(entry.resource());
    Set<Action> actions =
        entry.actions().stream().flatMap(it -> Action.of(it).stream()).collect(Collectors.toSet());
    List<AddressRange> ranges =
        entry.addresses().stream().flatMap(it -> AddressRange.parse(it).stream()).toList();
    if (resource.isEmpty()
        || actions.isEmpty()
        || actions.size() < entry.actions().size()
        || ranges.size() < entry.addresses().size()) {
      return Optional.of(
          "the entry for %s has a resource, action or address that the target lacks"
              .formatted(entry.resource()));
    }
    if (entry.decision() == PolicyEntry.Decision.DENY
        && resource.get().type() == ResourceType.CLUSTER
        && resource.get().match() != ResourcePattern.Match.ANY) {
      return Optional.of(
          "the denial for %s has no effect in a cluster with another name"
              .formatted(entry.resource()));
    }
    return EntryValidator.problemOf(
            name, new PolicyEntry(resource.get(), actions, ranges, entry.decision()))
        .map(EntryValidator.Problem::cause);
  }

  /** Creates or replaces the user and its permissions. */
  void copyTo(TargetCluster target) {
    User.Type type = superUser ? User.Type.SUPER : User.Type.NORMAL;
    target.put(
        "users/" + AdminApiClient.encode(name),
        Map.of("secret", secret, "imported", true, "type", type, "enabled", enabled));
    target.put("permissions", Map.of("subject", name, "entries", entries, "defaults", defaults));
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "SourceUser[" + name + "]";
  }
}
