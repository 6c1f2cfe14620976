package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_DECISION;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_HOLD;

import io.escrowmq.database.store.rows.RecordAssembler;
import io.escrowmq.database.store.writing.DueTimeLowerBounds;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ignite.table.Tuple;

/** Reads held messages and decisions. */
record IgniteEscrow(StoreReader reader, StoreCaches caches) implements Escrow {

  private static final String ENTRIES =
      "hold_id, kind, wake_at_ms, held_at_ms, attributes, queue_id, message_keys from mq_hold"
          + " where store = ? and kind = ? and ";
  private static final String DUE =
      "select /*+ force_index(mq_hold_due) */ "
          + ENTRIES
          + "%s order by store, kind, wake_at_ms, hold_id limit ?";
  private static final String DUE_BETWEEN = DUE.formatted("wake_at_ms >= ? and wake_at_ms < ?");
  private static final String DUE_AT = DUE.formatted("wake_at_ms = ? and hold_id > ?");
  private static final String SCAN =
      "select /*+ force_index(mq_hold_kind) */ "
          + ENTRIES
          + "hold_id > ? order by store, kind, hold_id limit ?";

  @Override
  public Optional<HeldMessage> get(HoldId id) {
    return reader
        .get(MQ_HOLD, id.toString())
        .flatMap(row -> {
          HoldEntry entry = entry(row);
          return MessageColumns.read(reader, row, entry.queue(), RecordAssembler.Stamp.NONE)
              .map(message -> new HeldMessage(entry, message));
        });
  }

  @Override
  public HoldStatus status(HoldId id) {
    // In the opposite order, a hold that is decided between the reads would be in neither table.
    return reader.get(MQ_HOLD, id.toString()).isPresent()
        ? HoldStatus.HELD
        : reader
            .get(MQ_DECISION, id.toString())
            .map(IgniteEscrow::decision)
            .map(caches.decisions()::unlessExpired)
            .orElse(HoldStatus.UNKNOWN);
  }

  @Override
  public List<HoldEntry> due(HoldKind kind, Optional<HoldEntry> after, long beforeMs, int limit) {
    reader.checkOpen();
    if (after.isPresent()) {
      return dueAfter(kind, after.get(), beforeMs, limit);
    }
    DueTimeLowerBounds.LowerBound lowerBound = caches.dueTimes().of(kind);
    DueTimeLowerBounds.DueScan scan = lowerBound.begin();
    long firstMs = Long.MIN_VALUE;
    try {
      if (scan.fromMs() >= beforeMs) {
        return List.of();
      }
      List<HoldEntry> found = entries(DUE_BETWEEN, kind, scan.fromMs(), beforeMs, limit);
      // Finding the next wake-up time saves the queries of all polls until then.
      List<HoldEntry> next =
          found.isEmpty() ? entries(DUE_BETWEEN, kind, beforeMs, Mutation.Hold.NEVER, 1) : found;
      firstMs = next.isEmpty() ? Mutation.Hold.NEVER : next.getFirst().wakeAtMs();
      return found;
    } finally {
      lowerBound.end(scan, firstMs);
    }
  }

  /** Uses two queries, so that each is one range of the index. */
  private List<HoldEntry> dueAfter(HoldKind kind, HoldEntry after, long beforeMs, int limit) {
    if (after.wakeAtMs() >= beforeMs) {
      return List.of();
    }
    List<HoldEntry> found =
        new ArrayList<>(entries(DUE_AT, kind, after.wakeAtMs(), after.id().toString(), limit));
    if (found.size() < limit) {
      found.addAll(
          entries(DUE_BETWEEN, kind, after.wakeAtMs() + 1, beforeMs, limit - found.size()));
    }
    return found;
  }

  @Override
  public List<HoldEntry> scan(HoldKind kind, Optional<HoldId> after, int limit) {
    return entries(SCAN, kind, cursor(after), limit);
  }

  @Override
  public Matches withKey(HoldKind kind, String key, Optional<HoldId> after, int scanLimit) {
    List<Tuple> rows = reader.query(MQ_HOLD, SCAN, kind.code(), cursor(after), scanLimit);
    return new Matches(
        rows.stream()
            .filter(row ->
                row.value("message_keys") instanceof String keys
                    && List.of(keys.split(" ")).contains(key))
            .map(this::entry)
            .toList(),
        rows.size() < scanLimit ? Optional.empty() : Optional.of(id(rows.getLast())));
  }

  @Override
  public List<DecidedHold> decided(Optional<HoldId> after, int limit) {
    return reader
        .query(
            MQ_DECISION,
            "select /*+ force_index(mq_decision_order) */ * from mq_decision where store = ?"
                + " and hold_id > ? and decided_ms >= ? and state > 0 order by store, hold_id limit ?",
            cursor(after),
            caches.decisions().sinceMs(),
            limit)
        .stream()
        .map(row -> new DecidedHold(id(row), decision(row)))
        .toList();
  }

  @Override
  public Map<HoldGroup, Long> counts() {
    reader.checkOpen();
    return caches.holdCounts().all();
  }

  @Override
  public Optional<Sizes> sizes() {
    return Optional.of(this::sizesOf);
  }

  private Map<HoldId, Integer> sizesOf(List<HoldId> ids) {
    List<Tuple> keys =
        ids.stream().distinct().map(id -> MQ_HOLD.key(reader.store(), id.toString())).toList();
    return reader.getAll(MQ_HOLD, keys).stream()
        .collect(Collectors.toMap(IgniteEscrow::id, row -> row.intValue("size_bytes")));
  }

  private List<HoldEntry> entries(String sql, HoldKind kind, Object... arguments) {
    reader.checkOpen();
    return caches.holdCounts().hasNone(kind)
        ? List.of()
        : reader
            .query(
                MQ_HOLD, sql, Stream.concat(Stream.of(kind.code()), Stream.of(arguments)).toArray())
            .stream()
            .map(this::entry)
            .toList();
  }

  private static String cursor(Optional<HoldId> after) {
    return after.map(HoldId::toString).orElse("");
  }

  HoldEntry entry(Tuple row) {
    return new HoldEntry(
        id(row),
        caches.queueOf(reader, row),
        HoldKind.ofCode(row.intValue("kind")),
        row.longValue("held_at_ms"),
        row.longValue("wake_at_ms"),
        Bytes.wrap(row.bytesValue("attributes")));
  }

  static HoldId id(Tuple row) {
    return HoldId.parse(row.stringValue("hold_id"));
  }

  static HoldStatus decision(Tuple row) {
    return new HoldStatus(
        row.intValue("state") == StoredDecisions.RELEASED
            ? HoldStatus.State.RELEASED
            : HoldStatus.State.DISCARDED,
        row.longValue("queue_offset"),
        row.longValue("store_position"),
        row.longValue("decided_ms"));
  }
}
