package io.escrowmq.broker.quotas;

import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogTable;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Optional;

/** The quotas in the catalog. */
public final class QuotaCatalogTable implements CatalogTable<QuotaLimits> {

  private final StoredQuotas quotas;

  public QuotaCatalogTable(StoredQuotas quotas) {
    this.quotas = quotas;
  }

  @Override
  public CatalogKind<QuotaLimits> kind() {
    return CatalogKind.QUOTA;
  }

  @Override
  public Bytes encode(QuotaLimits limits) {
    return QuotaCodec.value(limits);
  }

  @Override
  public QuotaLimits decode(String name, Bytes row) {
    return QuotaCodec.limitsOf(new TableRow(Bytes.utf8(name), row, 1));
  }

  @Override
  public AuditedChange describe(
      String name, Optional<QuotaLimits> before, Optional<QuotaLimits> after, CatalogDraft draft) {
    return new AuditedChange(
        after.isPresent() ? "quota.set" : "quota.delete",
        CatalogKind.quotaEntityOf(name).text(),
        StoredQuotas.describe(before.orElse(QuotaLimits.NONE)),
        StoredQuotas.describe(after.orElse(QuotaLimits.NONE)));
  }

  @Override
  public void validate(
      String name, Optional<QuotaLimits> before, Optional<QuotaLimits> after, CatalogDraft draft) {
    after.ifPresent(it -> quotas.validate(CatalogKind.quotaEntityOf(name), it));
  }

  @Override
  public void apply(String name, Optional<Bytes> row) {
    quotas.store(
        WriteBatch.of(kind().mutation(name, row)),
        CatalogKind.quotaEntityOf(name),
        row.map(it -> decode(name, it)).orElse(QuotaLimits.NONE));
  }
}
