package io.escrowmq.server.rest.configuration;

import static io.escrowmq.server.rest.configuration.ConfigurationSection.putUnless;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.AddressRange;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The access control lists, by subject. */
final class PermissionSection implements ConfigurationSection<Acl> {

  private final ConfigurationScope scope;
  private final UnaryOperator<String> subjects;

  /** Creates the section with a function that normalizes a subject, or rejects an unknown one. */
  PermissionSection(ConfigurationScope scope, UnaryOperator<String> subjects) {
    this.scope = scope;
    this.subjects = subjects;
  }

  @Override
  public String key() {
    return "permissions";
  }

  @Override
  public CatalogKind<Acl> kind() {
    return CatalogKind.ACL;
  }

  @Override
  public Map<String, CatalogObject<Acl>> stored() {
    return scope.admin().list(CatalogKind.ACL).stream()
        .collect(Collectors.toMap(CatalogObject::name, it -> it));
  }

  @Override
  public String normalize(String name) {
    return scope.find(CatalogKind.ACL, name).isPresent() ? name : subjects.apply(name);
  }

  @Override
  public List<Map<String, Object>> describe(Acl acl) {
    return Stream.of(Acl.Policy.values())
        .flatMap(policy -> acl.entries(policy).stream().map(entry -> describe(entry, policy)))
        .sorted(Comparator.comparing(Object::toString))
        .toList();
  }

  private static Map<String, Object> describe(PolicyEntry entry, Acl.Policy policy) {
    Map<String, Object> description = new LinkedHashMap<>();
    description.put("resource", entry.resources().text());
    description.put(
        entry.decision() == PolicyEntry.Decision.ALLOW ? "allow" : "deny",
        entry.actions().stream().map(Action::label).sorted().toList());
    putUnless(
        description,
        "addresses",
        entry.sources().stream().map(AddressRange::text).sorted().toList(),
        List.of());
    putUnless(description, "default", policy == Acl.Policy.DEFAULT, false);
    return description;
  }

  @Override
  public Acl parse(String name, YamlValue value, Optional<Acl> stored) {
    List<PolicyEntry> custom = new ArrayList<>();
    List<PolicyEntry> defaults = new ArrayList<>();
    for (YamlValue item : value.items()) {
      (item.flagOr("default", false) ? defaults : custom).add(entry(item));
    }
    return new Acl(name, custom, defaults);
  }

  private static PolicyEntry entry(YamlValue item) {
    item.allowOnly(List.of("resource", "allow", "deny", "addresses", "default"));
    boolean allows = item.find("allow").isPresent();
    if (allows == item.find("deny").isPresent()) {
      throw item.invalid(
          "an entry needs either 'allow' or 'deny'", "Write, for example, allow: [Pub].");
    }
    YamlValue resource = item.get("resource");
    return new PolicyEntry(
        ResourcePattern.parse(resource.text())
            .orElseThrow(() ->
                resource.cannotBe(
                    "Write, for example, Topic:orders, Topic:orders*, Group:* or Path:plant/+/temp.")),
        Set.copyOf(
            parseAll(
                item.get(allows ? "allow" : "deny"),
                Action::of,
                "Write a list such as [Pub, Sub]. The other actions are Create, Update, Delete, Get, List and All.")),
        item.find("addresses")
            .map(it ->
                parseAll(
                    it,
                    AddressRange::parse,
                    "Write a list such as [10.0.0.0/8], or omit the key for all addresses."))
            .orElse(List.of()),
        allows ? PolicyEntry.Decision.ALLOW : PolicyEntry.Decision.DENY);
  }

  private static <T> List<T> parseAll(
      YamlValue list, Function<String, Optional<T>> parser, String hint) {
    if (list.items().isEmpty()) {
      throw list.invalid("the list is empty", hint);
    }
    return list.items().stream()
        .map(it -> parser.apply(it.text()).orElseThrow(() -> it.cannotBe(hint)))
        .toList();
  }

  @Override
  public Acl withUnlisted(Acl stored, Acl listed) {
    return new Acl(
        listed.user(),
        merged(stored, listed, Acl.Policy.CUSTOM),
        merged(stored, listed, Acl.Policy.DEFAULT));
  }

  /** The file changes an entry only by listing the same resource with the same decision. */
  private static List<PolicyEntry> merged(Acl stored, Acl listed, Acl.Policy policy) {
    List<PolicyEntry> wanted = listed.entries(policy);
    Stream<PolicyEntry> unlisted =
        stored.entries(policy).stream()
            .filter(entry ->
                wanted.stream()
                    .noneMatch(it ->
                        it.resources().equals(entry.resources())
                            && it.decision() == entry.decision()));
    return Stream.concat(wanted.stream(), unlisted).toList();
  }

  @Override
  public Operation<Acl> planUpdate(ListedObject<Acl> object, Map<Integer, Acl> wanted) {
    Authority authority = scope.broker().authority();
    authority.requireRole(Role.ADMIN);
    // The catalog alone validates the entries of a user that this broker lacks.
    if (authority.users().find(object.name()).isPresent()
        || scope.find(CatalogKind.USER, object.name()).isEmpty()) {
      authority.acls().validate(object.wanted().apply(object.storedOn(scope.ownShard())));
    }
    boolean removesEntries =
        object.stored().values().stream()
            .anyMatch(it ->
                !Set.copyOf(describe(object.wanted().apply(Optional.of(it))))
                    .containsAll(describe(it)));
    return Operation.update(
        wanted,
        removesEntries,
        new ConfigurationEdit.Update<>(
            CatalogKind.ACL, object.name(), it -> Optional.of(object.wanted().apply(it))));
  }

  @Override
  public Operation<Acl> planDeletion(CatalogObject<Acl> stored) {
    String name = stored.name();
    scope.broker().authority().requireRole(Role.ADMIN);
    return Operation.deletion(
        TopicChanges.Loss.NONE, _ -> ConfigurationEdit.put(CatalogKind.ACL, name, Acl.empty(name)));
  }
}
