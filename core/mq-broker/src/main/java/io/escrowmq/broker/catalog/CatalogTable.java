package io.escrowmq.broker.catalog;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Connects one kind of object to the service that keeps a shard's rows of that kind. Thread-safe.
 *
 * @param <V> the type of an object's value
 */
public interface CatalogTable<V> {
  /** A change as the audit log shows it, without secrets. */
  record AuditedChange(String action, String subject, Map<String, ?> before, Map<String, ?> after) {
    /** Returns the action {@code create}, {@code update} or {@code delete} after the prefix. */
    public static String actionOf(String prefix, Optional<?> before, Optional<?> after) {
      if (after.isEmpty()) {
        return prefix + ".delete";
      }
      return prefix + (before.isEmpty() ? ".create" : ".update");
    }
  }

  CatalogKind<V> kind();

  Bytes encode(V value);

  V decode(String name, Bytes row);

  AuditedChange describe(String name, Optional<V> before, Optional<V> after, CatalogDraft draft);

  /** Stores or deletes this shard's row, and updates memory, without an audit record. Blocks. */
  void apply(String name, Optional<Bytes> row);

  /** Rejects a change that the brokers cannot honour. An empty value is an absent object. */
  default void validate(String name, Optional<V> before, Optional<V> after, CatalogDraft draft) {}

  /** Deletes this shard's data of a deleted object. Idempotent; blocks. */
  default void erase(String name, boolean withOffsets) {}

  /** Whether two rows with different bytes have the same effect. */
  default boolean isEquivalent(String name, Bytes one, Bytes other) {
    return decode(name, one).equals(decode(name, other));
  }

  /** Returns the row for a future shard, given the differing rows of the present shards. */
  default Optional<Bytes> commonOf(String name, List<Optional<Bytes>> rows) {
    return rows.stream().flatMap(Optional::stream).findFirst();
  }

  /** Returns the row as it must be stored from now on, for example with a new encryption key. */
  default Bytes rewrite(String name, Bytes row) {
    return row;
  }

  /** Returns further mutations for the batch that stores a change in the catalog. */
  default List<Mutation> recordsOf(
      String name, Optional<V> before, Optional<V> after, CatalogDraft draft) {
    return List.of();
  }
}
