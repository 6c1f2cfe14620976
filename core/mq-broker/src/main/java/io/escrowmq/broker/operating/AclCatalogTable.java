package io.escrowmq.broker.operating;

import io.escrowmq.broker.audit.AuditDescriptions;
import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogTable;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The access control lists in the catalog. */
public final class AclCatalogTable implements CatalogTable<Acl> {

  private final StoredAuthority authority;

  public AclCatalogTable(StoredAuthority authority) {
    this.authority = authority;
  }

  @Override
  public CatalogKind<Acl> kind() {
    return CatalogKind.ACL;
  }

  @Override
  public Bytes encode(Acl acl) {
    return AclCodec.value(acl);
  }

  @Override
  public Acl decode(String name, Bytes row) {
    return AclCodec.decode(new TableRow(Bytes.utf8(name), row, 1));
  }

  @Override
  public AuditedChange describe(
      String name, Optional<Acl> before, Optional<Acl> after, CatalogDraft draft) {
    return new AuditedChange(
        "rights.update",
        name,
        AuditDescriptions.of(before.orElse(null)),
        AuditDescriptions.of(after.orElse(Acl.empty(name))));
  }

  @Override
  public void validate(String name, Optional<Acl> before, Optional<Acl> after, CatalogDraft draft) {
    if (after.isPresent()) {
      if (before.isEmpty() && draft.find(CatalogKind.USER, name).isEmpty()) {
        authority.requireSubject(name);
      }
      AclValidator.check(before.orElse(Acl.empty(name)), after.get());
    }
  }

  @Override
  public void apply(String name, Optional<Bytes> row) {
    authority.store(row.map(it -> decode(name, it)).orElse(Acl.empty(name)), List.of());
  }

  /** Allows only what all shards allow, and denies what any shard denies. */
  @Override
  public Optional<Bytes> commonOf(String name, List<Optional<Bytes>> rows) {
    List<Acl> all =
        rows.stream().map(row -> row.map(it -> decode(name, it)).orElse(Acl.empty(name))).toList();
    return Optional.of(
            new Acl(name, strictest(all, Acl.Policy.CUSTOM), strictest(all, Acl.Policy.DEFAULT)))
        .filter(it -> !it.isEmpty())
        .map(this::encode);
  }

  private static List<PolicyEntry> strictest(List<Acl> all, Acl.Policy policy) {
    List<Set<PolicyEntry>> sets = all.stream().map(it -> Set.copyOf(it.entries(policy))).toList();
    return all.stream()
        .flatMap(it -> it.entries(policy).stream())
        .distinct()
        .filter(entry ->
            entry.decision() == PolicyEntry.Decision.DENY
                || sets.stream().allMatch(it -> it.contains(entry)))
        .toList();
  }
}
