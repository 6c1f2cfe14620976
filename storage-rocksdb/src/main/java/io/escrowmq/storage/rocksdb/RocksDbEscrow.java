package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads held messages, from one snapshot where several rows must be consistent. Thread-safe. */
record RocksDbEscrow(RocksDbDatabase database, RocksDbClock clock) implements Escrow {

  private static final HoldId FIRST_ID = new HoldId(0, 0);

  @Override
  public Optional<HeldMessage> get(HoldId id) {
    byte[] key = RowKeys.id(id);
    return database.withSnapshot(snapshotView -> {
      byte[] row = snapshotView.get(StoreFamily.HOLDS, key);
      byte[] body = row == null ? null : snapshotView.get(StoreFamily.BODIES, key);
      if (row == null || body == null) {
        return Optional.empty();
      }
      return Optional.of(
          new HeldMessage(
              RocksDbHoldRow.decode(id, row).entry(), Message.wrap(ByteBuffer.wrap(body))));
    });
  }

  @Override
  public HoldStatus status(HoldId id) {
    byte[] key = RowKeys.id(id);
    return database.withSnapshot(snapshotView -> {
      if (snapshotView.get(StoreFamily.HOLDS, key) != null) {
        return HoldStatus.HELD;
      }
      return Optional.ofNullable(snapshotView.get(StoreFamily.DECIDED, key))
          .map(HoldDecision::decode)
          .filter(decision -> !clock.isExpired(decision))
          .map(HoldDecision::status)
          .orElse(HoldStatus.UNKNOWN);
    });
  }

  @Override
  public List<HoldEntry> due(HoldKind kind, Optional<HoldEntry> after, long beforeMs, int limit) {
    byte[] from =
        after
            .map(last -> RowKeys.after(RowKeys.due(kind, last.wakeAtMs(), last.id())))
            .orElseGet(() -> RowKeys.due(kind, Long.MIN_VALUE, FIRST_ID));
    byte[] end = RowKeys.due(kind, beforeMs, FIRST_ID);
    return entries(StoreFamily.DUE, from, end, limit);
  }

  @Override
  public List<HoldEntry> scan(HoldKind kind, Optional<HoldId> after, int limit) {
    byte[] from =
        after
            .map(id -> RowKeys.after(RowKeys.ofKind(kind, id)))
            .orElseGet(() -> RocksDbKeys.kind(kind));
    return entries(StoreFamily.KINDS, from, RowKeys.afterPrefix(RocksDbKeys.kind(kind)), limit);
  }

  @Override
  public List<DecidedHold> decided(Optional<HoldId> after, int limit) {
    byte[] from = after.map(last -> RowKeys.after(RowKeys.id(last))).orElseGet(() -> new byte[0]);
    List<DecidedHold> found = new ArrayList<>();
    database.scan(
        StoreFamily.DECIDED,
        from,
        (key, value) -> {
          HoldDecision decision = HoldDecision.decode(value);
          if (!clock.isExpired(decision)) {
            found.add(new DecidedHold(RowKeys.lastId(key), decision.status()));
          }
          return found.size() < limit;
        });
    return found;
  }

  @Override
  public Map<HoldGroup, Long> counts() {
    return HoldWriter.counts(database);
  }

  /** Scans an index whose keys end with hold ids, and returns those holds. */
  private List<HoldEntry> entries(StoreFamily index, byte[] from, byte[] end, int limit) {
    return database.withSnapshot(snapshotView -> {
      List<HoldEntry> found = new ArrayList<>();
      snapshotView.scan(
          index,
          from,
          end,
          (key, value) -> {
            if (found.size() >= limit) {
              return false;
            }
            HoldId id = RowKeys.lastId(key);
            byte[] row = snapshotView.get(StoreFamily.HOLDS, RowKeys.id(id));
            if (row != null) {
              found.add(RocksDbHoldRow.decode(id, row).entry());
            }
            return found.size() < limit;
          });
      return found;
    });
  }

  @Override
  public Optional<Sizes> sizes() {
    return Optional.of(this::sizesOf);
  }

  private Map<HoldId, Integer> sizesOf(List<HoldId> ids) {
    return database.withSnapshot(snapshotView -> {
      Map<HoldId, Integer> sizes = new HashMap<>();
      for (HoldId id : ids) {
        byte[] row = snapshotView.get(StoreFamily.HOLDS, RowKeys.id(id));
        if (row != null) {
          sizes.put(id, RocksDbHoldRow.decode(id, row).bodyBytes());
        }
      }
      return sizes;
    });
  }
}
