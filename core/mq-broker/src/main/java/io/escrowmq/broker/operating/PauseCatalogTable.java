package io.escrowmq.broker.operating;

import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogTable;
import io.escrowmq.broker.topics.GroupPauses;
import io.escrowmq.spi.storage.Bytes;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** The pauses of consumer groups in the catalog. */
final class PauseCatalogTable implements CatalogTable<Instant> {

  private final BrokerGroupDirectory directory;
  private final GroupPauses pauses;
  private final Consumer<String> onResumed;

  PauseCatalogTable(
      BrokerGroupDirectory directory, GroupPauses pauses, Consumer<String> onResumed) {
    this.directory = directory;
    this.pauses = pauses;
    this.onResumed = onResumed;
  }

  @Override
  public CatalogKind<Instant> kind() {
    return CatalogKind.PAUSE;
  }

  @Override
  public Bytes encode(Instant since) {
    return GroupPauses.encode(since.toEpochMilli());
  }

  @Override
  public Instant decode(String name, Bytes row) {
    return Instant.ofEpochMilli(GroupPauses.decode(row));
  }

  @Override
  public boolean isEquivalent(String name, Bytes one, Bytes other) {
    return true;
  }

  @Override
  public AuditedChange describe(
      String name, Optional<Instant> before, Optional<Instant> after, CatalogDraft draft) {
    return new AuditedChange(
        after.isPresent() ? "group.pause" : "group.resume",
        name,
        Map.of("paused", before.isPresent()),
        Map.of("paused", after.isPresent()));
  }

  @Override
  public void validate(
      String name, Optional<Instant> before, Optional<Instant> after, CatalogDraft draft) {
    directory.requireChangeable(name);
  }

  @Override
  public void apply(String name, Optional<Bytes> row) {
    pauses.apply(name, row);
    if (row.isEmpty()) {
      onResumed.accept(name);
    }
  }
}
