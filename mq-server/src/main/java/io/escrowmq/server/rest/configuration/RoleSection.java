package io.escrowmq.server.rest.configuration;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.User;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The roles of existing users. A file neither creates nor deletes a user. */
final class RoleSection implements ConfigurationSection<User> {

  private final ConfigurationScope scope;

  RoleSection(ConfigurationScope scope) {
    this.scope = scope;
  }

  @Override
  public String key() {
    return "roles";
  }

  @Override
  public CatalogKind<User> kind() {
    return CatalogKind.USER;
  }

  @Override
  public Map<String, CatalogObject<User>> stored() {
    return scope.admin().list(CatalogKind.USER).stream()
        .filter(it -> it.byShard().values().stream().anyMatch(user -> !user.roles().isEmpty()))
        .collect(Collectors.toMap(CatalogObject::name, it -> it));
  }

  @Override
  public Map<Integer, User> wantedByShard(ListedObject<User> object, List<Integer> shards) {
    Map<Integer, User> wanted = new TreeMap<>(scope.byShard(CatalogKind.USER, object.name()));
    wanted.replaceAll((_, user) -> object.wanted().apply(Optional.of(user)));
    return wanted;
  }

  @Override
  public String normalize(String name) {
    return name;
  }

  @Override
  public Object describe(User user) {
    return user.roles().stream().map(Role::name).toList();
  }

  @Override
  public User parse(String name, YamlValue value, Optional<User> stored) {
    return withRoles(
        stored
            .or(() -> scope.find(CatalogKind.USER, name))
            .orElseThrow(() ->
                value.invalid(
                    "user " + name + " does not exist",
                    "Create the user with './mq user create'.")),
        value.items().stream().map(it -> it.constantOf(Role.class)).collect(Collectors.toSet()));
  }

  private static User withRoles(User user, Set<Role> roles) {
    return new User(user.name(), user.secret(), user.type(), user.status(), roles);
  }

  @Override
  public Operation<User> planUpdate(ListedObject<User> object, Map<Integer, User> wanted) {
    Set<Role> roles = object.wanted().apply(Optional.empty()).roles();
    if (!roles.isEmpty() || !object.stored().isEmpty()) {
      scope.broker().authority().requireRole(Role.ADMIN);
    }
    boolean removesRoles =
        object.stored().values().stream().anyMatch(it -> !roles.containsAll(it.roles()));
    return Operation.update(wanted, removesRoles, assign(object.name(), roles));
  }

  @Override
  public Operation<User> planDeletion(CatalogObject<User> stored) {
    scope.broker().authority().requireRole(Role.ADMIN);
    return Operation.deletion(TopicChanges.Loss.NONE, _ -> assign(stored.name(), Set.of()));
  }

  private static ConfigurationEdit assign(String user, Set<Role> roles) {
    return new ConfigurationEdit.Update<>(
        CatalogKind.USER, user, current -> current.map(it -> withRoles(it, roles)));
  }
}
