package io.escrowmq.node;

import io.escrowmq.broker.catalog.ClusterCatalog;
import io.escrowmq.broker.recovery.QuarantineDecisionTable;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.moves.MovedTransactionRows;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Keeps a release from using a store that it would misread. A feature is a table whose rows earlier
 * releases must not ignore. Each server declares its features in the store, and refuses a store
 * that has rows of a declared feature that the server does not know. A feature without rows
 * therefore prevents neither a rolling update nor a rollback. Immutable; the methods block.
 *
 * <p>A new format of other data needs a feature too: the batch that writes the format also puts a
 * row into the feature's table.
 *
 * @param descriptions the text for operators by table, such as "paused groups, since 1.0.0"
 */
public record StoreFeatures(Map<String, String> descriptions) {
  /**
   * The features of this release. Tables that every release with this check knows need no entry.
   * Never remove an entry. {@code StoredFormatsTest} fails if one is missing.
   */
  public static final StoreFeatures CURRENT =
      new StoreFeatures(
          Map.of(
              ClusterCatalog.FEATURE_TABLE,
              "the catalog of a cluster with several shards",
              MovedTransactionRows.TABLE,
              "transactions that were routed or moved between shards",
              QuarantineDecisionTable.TABLE,
              "messages that were quarantined after a restore",
              "topic-layouts",
              "the queue ends of resized topics"));

  /** The declarations: the key is a feature's table, and the value is its description. */
  public static final String TABLE = "store-features";

  static final String REMEDY =
      "Use the release that wrote this data, or a later one. To return to this release, first remove"
          + " the data with the later release, or restore a backup from before the upgrade.";

  private static final int PAGE_ROWS = 256;

  public StoreFeatures {
    descriptions = Map.copyOf(descriptions);
  }

  /** Returns the reason why this release must not use a store, if there is one. Only reads. */
  Optional<String> refusal(Tables tables) {
    List<String> unknown = new ArrayList<>();
    List<TableRow> page = tables.scan(TABLE, Bytes.EMPTY, Optional.empty(), PAGE_ROWS);
    while (!page.isEmpty()) {
      for (TableRow declaration : page) {
        String table = declaration.key().asUtf8();
        if (!descriptions.containsKey(table)
            && !tables.scan(table, Bytes.EMPTY, Optional.empty(), 1).isEmpty()) {
          unknown.add(declaration.value().asUtf8() + " (table " + table + ")");
        }
      }
      page = tables.scan(TABLE, Bytes.EMPTY, Optional.of(page.getLast().key()), PAGE_ROWS);
    }
    return unknown.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "a later release has stored data that this release would misread: "
                + String.join("; ", unknown));
  }

  /** Returns a store that was just opened, or closes the store and throws its {@link #refusal}. */
  Storage requireReadable(Storage opened) {
    try {
      Optional<String> refusal = refusal(opened.tables());
      if (refusal.isPresent()) {
        throw StorageException.fatal(refusal.get(), REMEDY);
      }
      return opened;
    } catch (RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  /** Stores the missing declarations. Must precede the first write of a broker. */
  void declare(Storage storage) {
    new TreeMap<>(descriptions)
        .forEach((table, description) -> {
          Bytes key = Bytes.utf8(table);
          if (storage.tables().get(TABLE, key).isEmpty()) {
            var _ =
                BrokerExceptions.await(
                    storage.write(
                        WriteBatch.of(new Mutation.Put(TABLE, key, Bytes.utf8(description)))));
          }
        });
  }
}
