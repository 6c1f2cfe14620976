package io.escrowmq.broker.operating;

import io.escrowmq.broker.audit.AuditDescriptions;
import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogTable;
import io.escrowmq.broker.catalog.ClusterCatalog;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The users in the catalog, whose rows keep their secrets encrypted. */
public final class UserCatalogTable implements CatalogTable<User>, BrokerFeature {

  private final StoredAuthority authority;
  private final ClusterCatalog catalog;

  public UserCatalogTable(StoredAuthority authority, ClusterCatalog catalog) {
    this.authority = authority;
    this.catalog = catalog;
  }

  @Override
  public void schedule(PeriodicTaskRunner tasks) {
    tasks.nowAndEvery(
        UserTable.KEY_CHECK_INTERVAL_MS,
        "encrypting users' secrets",
        () -> {
          authority.userTable().applyKeys();
          catalog.rewriteSecrets();
        });
  }

  @Override
  public CatalogKind<User> kind() {
    return CatalogKind.USER;
  }

  @Override
  public Bytes encode(User user) {
    return authority.userTable().encode(user);
  }

  @Override
  public User decode(String name, Bytes row) {
    return authority.userTable().decodeOrLock(rowOf(name, row));
  }

  @Override
  public AuditedChange describe(
      String name, Optional<User> before, Optional<User> after, CatalogDraft draft) {
    Map<String, Object> old = AuditDescriptions.of(before.orElse(null));
    Map<String, Object> changed = AuditDescriptions.of(after.orElse(null));
    if (after.isEmpty()) {
      draft
          .findStored(CatalogKind.ACL, name)
          .ifPresent(it -> old.putAll(AuditDescriptions.of(it.value())));
    } else if (before.isPresent() && !before.get().secret().equals(after.get().secret())) {
      changed.put("secret", "changed");
    }
    return new AuditedChange(AuditedChange.actionOf("user", before, after), name, old, changed);
  }

  @Override
  public void validate(
      String name, Optional<User> before, Optional<User> after, CatalogDraft draft) {
    authority.requireStored(name);
    after.ifPresentOrElse(
        StoredAuthority::check, () -> before.ifPresent(authority::requireDeletable));
    if (before.isEmpty() && after.isPresent()) {
      authority.requireRoomForUser();
    }
  }

  @Override
  public void apply(String name, Optional<Bytes> row) {
    authority.applyUser(name, row);
  }

  @Override
  public boolean isEquivalent(String name, Bytes one, Bytes other) {
    Optional<User> user = authority.userTable().decode(rowOf(name, one));
    return user.isPresent() && user.equals(authority.userTable().decode(rowOf(name, other)));
  }

  /** A user about whom the shards disagree gets no access to a further shard. */
  @Override
  public Optional<Bytes> commonOf(String name, List<Optional<Bytes>> rows) {
    return Optional.empty();
  }

  @Override
  public Bytes rewrite(String name, Bytes row) {
    return authority.userTable().withActiveKey(rowOf(name, row));
  }

  private static TableRow rowOf(String name, Bytes value) {
    return new TableRow(Bytes.utf8(name), value, 1);
  }
}
