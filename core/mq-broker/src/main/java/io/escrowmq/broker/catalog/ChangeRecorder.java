package io.escrowmq.broker.catalog;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.storage.Mutation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Builds the audit records of a change of the catalog: one for each object, whatever the number of
 * shards. Single-use.
 */
final class ChangeRecorder {
  private final CatalogDraft draft;
  private final int shards;
  private final List<CatalogTable.AuditedChange> changes = new ArrayList<>();
  private final List<Mutation> records = new ArrayList<>();

  ChangeRecorder(CatalogDraft draft, int shards) {
    this.draft = draft;
    this.shards = shards;
  }

  /** Describes an object by the first shard on which it changes. */
  <V> void add(CatalogTable<V> table, CatalogEntry before, CatalogEntry after) {
    String name = before.key().name();
    IntStream.range(0, shards)
        .filter(it ->
            !before.rowOn(it).equals(after.rowOn(it))
                || before.unplaced().contains(it) != after.unplaced().contains(it))
        .findFirst()
        .ifPresent(shard -> {
          Optional<V> old =
              before
                  .rowOn(shard)
                  .or(() -> before.layout().flatMap(_ -> before.rows().findFirst()))
                  .map(row -> table.decode(name, row));
          Optional<V> value = after.rowOn(shard).map(row -> table.decode(name, row));
          var change = table.describe(name, old, value, draft);
          changes.add(
              new CatalogTable.AuditedChange(
                  change.action(),
                  change.subject(),
                  withMove(change.before(), before, after),
                  withMove(change.after(), after, before)));
          records.addAll(table.recordsOf(name, old, value, draft));
        });
  }

  private static Map<String, ?> withMove(
      Map<String, ?> description, CatalogEntry entry, CatalogEntry other) {
    Map<String, Object> all = new LinkedHashMap<>(description);
    entry
        .layout()
        .map(TopicLayout::shards)
        .filter(own -> other.layout().filter(it -> !it.shards().equals(own)).isPresent())
        .ifPresent(own -> all.put("shards", own.toString()));
    return all;
  }

  List<Mutation> records(StoredAuditLog log) {
    changes.forEach(
        it -> records.add(log.record(it.action(), it.subject(), it.before(), it.after())));
    return records;
  }
}
