package io.escrowmq.broker.offsets;

import io.escrowmq.broker.offsets.KeyBacklog.DeadMessage;
import io.escrowmq.broker.offsets.KeyBacklogs.Waiting;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Encodes the {@link KeyBacklogs} of one group in one queue; see {@code
 * docs/internals/formats/key-order.md}. Reads block.
 */
final class KeyRows {

  static final String TABLE = "waiting-keys";

  private static final int FORMAT = 1;
  private static final String KEY = "key@";
  private static final String OFFSETS = "offsets@";
  private static final int ROWS_PER_PAGE = 100;

  /** The row of one key. */
  record KeyRow(
      long key, long firstWaiting, List<DeadMessage> dead, Optional<KeyBacklog.Failure> failure) {

    long first() {
      return dead.isEmpty() ? firstWaiting : Math.min(firstWaiting, dead.getFirst().offset());
    }
  }

  private final String prefix;

  KeyRows(String group, QueueId queue) {
    this.prefix = PopRows.keyOf(group, queue) + "@";
  }

  boolean exist(Tables tables) {
    return !tables.scan(TABLE, Bytes.utf8(prefix), Optional.empty(), 1).isEmpty();
  }

  /** Returns the groups and queues that have rows with the prefix, with one lookup for each. */
  static List<OffsetKey> owners(Tables tables, Bytes prefix) {
    List<OffsetKey> owners = new ArrayList<>();
    List<TableRow> next = tables.scan(TABLE, prefix, Optional.empty(), 1);
    while (!next.isEmpty()) {
      String[] parts = next.getFirst().key().asUtf8().split("@", -1);
      QueueId queue = new QueueId(parts[1], Integer.parseInt(parts[2]));
      owners.add(new OffsetKey(parts[0], queue));
      // A tilde sorts after the rest of every key.
      Bytes after = Bytes.utf8(PopRows.keyOf(parts[0], queue) + "@~");
      next = tables.scan(TABLE, prefix, Optional.of(after), 1);
    }
    return owners;
  }

  Optional<KeyRow> find(Tables tables, long key) {
    return tables.get(TABLE, key(KEY, key)).map(KeyRows::decode);
  }

  List<KeyRow> keys(Tables tables) {
    return TableScan.all(tables, TABLE, Bytes.utf8(prefix + KEY)).stream()
        .map(KeyRows::decode)
        .toList();
  }

  /**
   * Adds the rows to the keys of the restored leases.
   *
   * @param waits false if the cursor's row knows no waiting messages, which makes the rows obsolete
   */
  void restore(Tables tables, KeyBacklogs into, long cursor, boolean waits) {
    if (!exist(tables)) {
      return;
    }
    List<KeyRow> keys = keys(tables);
    Map<Long, Long> firstWaiting = new HashMap<>();
    keys.stream().filter(_ -> waits).forEach(it -> firstWaiting.put(it.key(), it.firstWaiting()));
    TableScan.rows(tables, TABLE, Bytes.utf8(prefix + OFFSETS), Optional.empty(), ROWS_PER_PAGE)
        .forEach(row ->
            into.restoreRow(
                numberOf(row),
                reader(row).list(in -> new Waiting(in.number(), in.int64())),
                firstWaiting,
                cursor));
    for (KeyRow row : keys) {
      row.dead().forEach(it -> into.addDead(it, row.key()));
      row.failure().ifPresent(it -> into.setFailure(it.offset(), row.key(), it.exception()));
      into.onRestored(row.key(), row.firstWaiting());
    }
  }

  /** Like {@link #restore}, with only the first waiting message of each key, and no exceptions. */
  void restoreFirstMessages(Tables tables, KeyBacklogs into, long cursor, boolean waits) {
    for (KeyRow row : keys(tables)) {
      row.dead().forEach(it -> into.addDead(it, row.key()));
      if (waits && row.firstWaiting() != KeyBacklog.NONE) {
        into.addWaiting(row.firstWaiting(), row.key(), cursor);
      }
    }
  }

  /** Returns the changes since the last call. */
  List<Mutation> takeChanges(KeyBacklogs keys) {
    KeyBacklogs.Changes changes = keys.takeChanges();
    List<Mutation> rows = new ArrayList<>();
    changes.addedRows.forEach((row, messages) -> {
      if (row.waiting > 0) {
        ByteWriter out = new ByteWriter().int8(FORMAT);
        out.list(messages, (it, to) -> to.number(it.offset()).int64(it.key()));
        rows.add(new Mutation.Put(TABLE, key(OFFSETS, row.id), Bytes.wrap(out.toArray())));
      }
    });
    for (long key : changes.keys) {
      KeyBacklog backlog = keys.find(key);
      rows.add(
          backlog != null && backlog.needsRow()
              ? new Mutation.Put(TABLE, key(KEY, key), encode(backlog))
              : new Mutation.Delete(TABLE, key(KEY, key)));
    }
    changes.emptyRows.forEach(row -> rows.add(new Mutation.Delete(TABLE, key(OFFSETS, row.id))));
    return rows;
  }

  private static Bytes encode(KeyBacklog backlog) {
    ByteWriter out = new ByteWriter().int8(FORMAT).int64(backlog.waiting.get(0));
    out.list(
        backlog.dead.values(),
        (it, to) ->
            to.number(it.offset())
                .text(it.messageId())
                .int64(it.storeTimeMs())
                .number(it.attempts())
                .flag(it.rewound()));
    out.optional(
        Optional.ofNullable(backlog.failure),
        (it, to) ->
            to.number(it.offset())
                .text(it.exception().exceptionClass())
                .text(it.exception().exceptionMessage()));
    return Bytes.wrap(out.toArray());
  }

  private static KeyRow decode(TableRow row) {
    ByteReader in = reader(row);
    return new KeyRow(
        numberOf(row),
        in.int64(),
        in.list(it -> new DeadMessage(it.number(), it.text(), it.int64(), it.count(), it.flag())),
        in.optional(
            it -> new KeyBacklog.Failure(it.number(), new ConsumerFailure(it.text(), it.text()))));
  }

  private static ByteReader reader(TableRow row) {
    return ByteReader.ofRow("a waiting key", row.value().toArray(), FORMAT);
  }

  private static long numberOf(TableRow row) {
    String key = row.key().asUtf8();
    return HexFormat.fromHexDigitsToLong(key.substring(key.lastIndexOf('@') + 1));
  }

  private Bytes key(String kind, long number) {
    return Bytes.utf8(prefix + kind + HexFormat.of().toHexDigits(number));
  }
}
