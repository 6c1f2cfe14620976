package io.escrowmq.broker.operating;

import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogTable;
import io.escrowmq.broker.topics.ReadBans;
import io.escrowmq.spi.storage.Bytes;
import java.util.Map;
import java.util.Optional;

/** The read bans of consumer groups in the catalog. */
final class ReadBanCatalogTable implements CatalogTable<Boolean> {

  private final ReadBans bans;

  ReadBanCatalogTable(ReadBans bans) {
    this.bans = bans;
  }

  @Override
  public CatalogKind<Boolean> kind() {
    return CatalogKind.READ_BAN;
  }

  @Override
  public Bytes encode(Boolean banned) {
    return ReadBans.BANNED;
  }

  @Override
  public Boolean decode(String name, Bytes row) {
    return true;
  }

  @Override
  public AuditedChange describe(
      String name, Optional<Boolean> before, Optional<Boolean> after, CatalogDraft draft) {
    String[] parts = name.split("@", 2);
    return new AuditedChange(
        "group.reading",
        parts[0],
        Map.of("topic", parts[1], "readable", before.isEmpty()),
        Map.of("topic", parts[1], "readable", after.isEmpty()));
  }

  @Override
  public void apply(String name, Optional<Bytes> row) {
    String[] parts = name.split("@", 2);
    bans.apply(parts[0], parts[1], row.isPresent());
  }
}
