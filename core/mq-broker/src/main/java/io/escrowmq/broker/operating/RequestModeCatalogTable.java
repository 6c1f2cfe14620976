package io.escrowmq.broker.operating;

import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogTable;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import java.util.Map;
import java.util.Optional;

/** The request modes of consumer groups in the catalog. */
final class RequestModeCatalogTable implements CatalogTable<RequestModes.Mode> {

  private final Storage storage;

  RequestModeCatalogTable(Storage storage) {
    this.storage = storage;
  }

  @Override
  public CatalogKind<RequestModes.Mode> kind() {
    return CatalogKind.REQUEST_MODE;
  }

  @Override
  public Bytes encode(RequestModes.Mode mode) {
    return StoredRequestModes.encode(mode);
  }

  @Override
  public RequestModes.Mode decode(String name, Bytes row) {
    return StoredRequestModes.decode(new TableRow(Bytes.utf8(name), row, 1));
  }

  @Override
  public AuditedChange describe(
      String name,
      Optional<RequestModes.Mode> before,
      Optional<RequestModes.Mode> after,
      CatalogDraft draft) {
    return new AuditedChange(
        "group.request-mode",
        name.substring(name.indexOf('@') + 1),
        before.map(StoredRequestModes::described).orElse(Map.of()),
        after.map(StoredRequestModes::described).orElse(Map.of()));
  }

  @Override
  public void apply(String name, Optional<Bytes> row) {
    StoreWrites.atomic(storage, kind().mutation(name, row));
  }
}
