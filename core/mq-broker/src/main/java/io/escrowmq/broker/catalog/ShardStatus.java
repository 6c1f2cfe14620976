package io.escrowmq.broker.catalog;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.CreationMarker;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Tables;
import java.util.List;
import java.util.Optional;

/**
 * The row through which a shard answers the catalog's owner.
 *
 * @param catalogId 0 until the shard follows a catalog
 * @param unused whether the shard had never served when it wrote this row
 * @param reported objects whose rows on this shard differ from the applied version
 * @param answers the answers to the checks of the applied version
 */
record ShardStatus(
    int shard,
    long catalogId,
    long appliedVersion,
    boolean unused,
    List<CatalogKey> reported,
    List<TopicCheck.Answer> answers) {
  private static final Bytes KEY = Bytes.utf8("status");

  /** Has a row once a release has served the shard in a cluster. */
  private static final String ADDRESSES_TABLE = "addresses";

  static ShardStatus of(int shard, long catalogId, long appliedVersion, boolean unused) {
    return new ShardStatus(shard, catalogId, appliedVersion, unused, List.of(), List.of());
  }

  static Optional<ShardStatus> read(Tables tables) {
    return tables.get(CatalogStore.STATE_TABLE, KEY).map(row -> CatalogCodec.status(row.value()));
  }

  /** Whether a shard is new: it has never served, and has no configuration. Blocks. */
  static boolean isUnused(Tables tables) {
    // A new shard writes its status before its addresses, so they are read in the opposite order.
    boolean neverOpened = isEmpty(tables, ADDRESSES_TABLE);
    Optional<ShardStatus> status = read(tables);
    boolean added = status.filter(it -> it.shard() > 0).isPresent();
    return status.map(ShardStatus::unused).orElse(neverOpened)
        && CatalogKind.ALL.stream()
            .allMatch(kind ->
                added ? hasOnlyAutomaticRows(tables, kind.table()) : isEmpty(tables, kind.table()));
  }

  /** A shard creates the topics and groups of its links even while it waits for the catalog. */
  private static boolean hasOnlyAutomaticRows(Tables tables, String table) {
    return TableScan.all(tables, table).stream()
        .map(row -> row.key().asUtf8())
        .allMatch(name ->
            name.startsWith(LinkServices.GROUP_PREFIX)
                || name.startsWith(TopicNames.retryOf(LinkServices.GROUP_PREFIX))
                || CreationMarker.read(tables, table, name).isPresent());
  }

  private static boolean isEmpty(Tables tables, String table) {
    return tables.scan(table, Bytes.EMPTY, Optional.empty(), 1).isEmpty();
  }

  /** Returns the answer to the check of an object. Only topics are checked. */
  Optional<TopicCheck.Answer> answerFor(CatalogKey key) {
    return answers.stream()
        .filter(it -> key.is(CatalogKind.TOPIC) && it.topic().equals(key.name()))
        .findFirst();
  }

  Mutation put() {
    return new Mutation.Put(CatalogStore.STATE_TABLE, KEY, CatalogCodec.encode(this));
  }
}
