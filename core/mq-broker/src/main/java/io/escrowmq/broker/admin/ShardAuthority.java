package io.escrowmq.broker.admin;

import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Acls;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.security.Users;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** One caller's account and permissions on one shard, as the catalog has them. Immutable. */
final class ShardAuthority implements Authority {

  private final Authority local;
  private final Optional<User> user;
  private final Map<String, Acl> acls = new HashMap<>();

  private ShardAuthority(
      Authority local,
      int shard,
      Optional<CatalogObject<User>> user,
      List<CatalogObject<Acl>> acls) {
    this.local = local;
    this.user = user.map(it -> it.byShard().get(shard));
    acls.forEach(it -> this.acls.compute(it.name(), (_, _) -> it.byShard().get(shard)));
  }

  /** Returns each shard's view of the caller, or none if the shards agree. Blocks. */
  static Map<Integer, Authority> ofDiffering(
      CatalogAdmin catalog, Authority local, Principal caller) {
    Optional<CatalogObject<User>> user = catalog.find(CatalogKind.USER, caller.name());
    List<CatalogObject<Acl>> acls =
        caller.isExternal()
            ? catalog.list(CatalogKind.ACL)
            : catalog.find(CatalogKind.ACL, caller.name()).stream().toList();
    Map<Integer, Authority> byShard = new TreeMap<>();
    if (Stream.concat(user.stream(), acls.stream()).anyMatch(CatalogObject::differs)) {
      catalog.shards().forEach(it -> byShard.put(it, new ShardAuthority(local, it, user, acls)));
    }
    return byShard;
  }

  @Override
  public boolean enforced() {
    return local.enforced();
  }

  @Override
  public boolean fourEyes() {
    return local.fourEyes();
  }

  @Override
  public Optional<Principal> principal(String name) {
    return user.filter(it -> it.name().equals(name) && it.status() == User.Status.ENABLED)
        .map(it -> new Principal(it, acls.getOrDefault(name, Acl.empty(name))));
  }

  @Override
  public Principal withEntries(Principal external) {
    return external.withEntriesFrom(acls);
  }

  @Override
  public Users users() {
    throw new UnsupportedOperationException("a shard's view only serves permission checks");
  }

  @Override
  public Acls acls() {
    throw new UnsupportedOperationException("a shard's view only serves permission checks");
  }
}
