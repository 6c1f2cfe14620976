package io.escrowmq.tx.moves;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The rows from which other shards learn that a router has opened a key's transaction for the whole
 * cluster. The layout is drawn in {@code docs/internals/formats/native-transactions.md}. Reads
 * block.
 */
public final class RoutedKeyRows {

  private static final String TABLE = MovedTransactionRows.TABLE;
  private static final byte BY_KEY = 'k';
  private static final byte BY_TIME = 'r';

  /** The longest time for which a late or missing decision delays the deletion of later rows. */
  private static final long REQUEUE_AFTER_MS = 3_600_000;

  private RoutedKeyRows() {}

  /** Returns the rows for the batch that holds the anchor. */
  public static List<Mutation> put(String producerGroup, String key, HoldId anchor, long nowMs) {
    Bytes rowKey = keyOf(producerGroup, key);
    return List.of(new Mutation.Put(TABLE, rowKey, Bytes.EMPTY), byTime(rowKey, anchor, nowMs));
  }

  /** Whether a router has opened the key on the shard with these tables. */
  public static boolean contains(Tables tables, String producerGroup, String key) {
    return tables.get(TABLE, keyOf(producerGroup, key)).isPresent();
  }

  /** Returns the mutations that delete the oldest keys whose anchors the store has forgotten. */
  static List<Mutation> deleteForgotten(Storage storage, int maxKeys, long nowMs) {
    // A key that was opened twice has two rows by time.
    Set<Mutation> batch = new LinkedHashSet<>();
    for (TableRow byTime :
        storage.tables().scan(TABLE, Bytes.wrap(new byte[] {BY_TIME}), Optional.empty(), maxKeys)) {
      ByteBuffer key = ByteBuffer.wrap(byTime.key().toArray()).position(1);
      long queuedAtMs = key.getLong();
      HoldId anchor = new HoldId(key.getLong(), key.getLong());
      Optional<TableRow> byKey = storage.tables().get(TABLE, byTime.value());
      HoldStatus status = storage.escrow().status(anchor);
      long openUntilMs = status.state() == HoldStatus.State.HELD ? nowMs : status.decidedAtMs();
      if (status.state() == HoldStatus.State.UNKNOWN) {
        byKey.ifPresent(row -> {
          batch.add(new Mutation.Require(TABLE, row.key(), row.version()));
          batch.add(new Mutation.Delete(TABLE, row.key()));
        });
      } else if (openUntilMs - queuedAtMs > REQUEUE_AFTER_MS) {
        batch.add(byTime(byTime.value(), anchor, openUntilMs));
      } else {
        break;
      }
      batch.add(new Mutation.Delete(TABLE, byTime.key()));
    }
    return List.copyOf(batch);
  }

  private static Mutation byTime(Bytes rowKey, HoldId anchor, long nowMs) {
    ByteWriter key =
        new ByteWriter().int8(BY_TIME).int64(nowMs).int64(anchor.high()).int64(anchor.low());
    return new Mutation.Put(TABLE, Bytes.wrap(key.toArray()), rowKey);
  }

  private static Bytes keyOf(String producerGroup, String key) {
    return Bytes.wrap(new ByteWriter().int8(BY_KEY).text16(producerGroup).text16(key).toArray());
  }
}
