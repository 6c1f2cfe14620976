package io.escrowmq.storage.jdbc;

import io.escrowmq.database.store.rows.RecordAssembler;
import io.escrowmq.database.store.writing.DueTimeLowerBounds;
import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.storage.jdbc.database.HoldIdCodec;
import io.escrowmq.storage.jdbc.database.HoldRowMapper;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import io.escrowmq.storage.jdbc.database.SqlReads;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import io.escrowmq.storage.jdbc.rows.MessageRowMapper;
import io.escrowmq.storage.jdbc.writing.OwnerCache;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.Query;
import org.jdbi.v3.core.statement.StatementContext;

/** Reads held messages. All reads except the counts go to the database. */
record JdbcEscrow(SqlReads readers, OwnerCache cache, SqlDialect dialect) implements Escrow {

  // A range with equal bounds keeps its column in the order, which then only one index has.
  // MariaDB would sort all remaining rows if a listing wrote that range with "between".
  // The comments in the queries name the index for MySQL and MariaDB, which execute them.
  private static final String GET =
      """
      select %s, hold_id, kind, wake_at_ms, held_at_ms, attributes, queue_id
      from mq_hold where hold_id between :id and :id order by hold_id fetch first 1 rows only\
      """
          .formatted(MessageRowMapper.COLUMNS);

  private static final String IS_HELD =
      "select 1 from mq_hold where hold_id between :id and :id order by hold_id fetch first 1 rows only";

  private static final String DECISION =
      "select state, queue_offset, position, decided_ms from mq_decision where hold_id = :id";

  private static final String DUE =
      """
      select hold_id, kind, wake_at_ms, held_at_ms, attributes, queue_id from mq_hold /*! force index (mq_hold_due) */
      where kind = :kind and wake_at_ms >= :fromMs and wake_at_ms < :beforeMs
      order by wake_at_ms, hold_id fetch first :limit rows only\
      """;

  private static final String DUE_AT =
      """
      select hold_id, kind, wake_at_ms, held_at_ms, attributes, queue_id from mq_hold /*! force index (mq_hold_due) */
      where kind = :kind and wake_at_ms >= :afterMs and wake_at_ms <= :afterMs and hold_id > :afterId
      order by wake_at_ms, hold_id fetch first :limit rows only\
      """;

  private static final String SCAN =
      """
      select hold_id, kind, wake_at_ms, held_at_ms, attributes, queue_id from mq_hold /*! force index (mq_hold_kind) */
      where kind >= :kind and kind <= :kind and hold_id <above> :from
      order by kind, hold_id fetch first :limit rows only\
      """;

  private static final String WITH_KEY =
      """
      select hold_id, kind, wake_at_ms, held_at_ms, queue_id,
        case when message_keys like :pattern escape '!' then attributes end as attributes,
        case when message_keys like :pattern escape '!' then message_keys end as message_keys
      from mq_hold /*! force index (mq_hold_kind) */
      where kind >= :kind and kind <= :kind and hold_id <above> :from
      order by kind, hold_id fetch first :limit rows only\
      """;

  private static final String DECIDED =
      """
      select hold_id, state, queue_offset, position, decided_ms from mq_decision /*! force index (primary) */
      where decided_ms >= :sinceMs and hold_id <above> :from
      order by hold_id fetch first :limit rows only\
      """;

  private static final String SIZES =
      "select hold_id, size_bytes from mq_hold where <oneOf> order by hold_id";

  private static final HoldId FIRST = new HoldId(0, 0);

  @Override
  public Optional<HeldMessage> get(HoldId id) {
    return readers.read(handle ->
        handle
            .createQuery(GET)
            .bind("id", id)
            .map((row, _) -> {
              HoldEntry entry = HoldRowMapper.entry(row, cache.queueHeadCache());
              return new HeldMessage(
                  entry,
                  new MessageRowMapper().read(row, 1, entry.queue(), RecordAssembler.Stamp.NONE));
            })
            .findFirst());
  }

  @Override
  public HoldStatus status(HoldId id) {
    // Query the holds before the decisions. In the opposite order, a hold that is decided between
    // the two queries would be found in neither table.
    Optional<Integer> held =
        readers.read(
            handle -> handle.createQuery(IS_HELD).bind("id", id).mapTo(int.class).findFirst());
    if (held.isPresent()) {
      return HoldStatus.HELD;
    }
    return readers
        .read(handle ->
            handle.createQuery(DECISION).bind("id", id).mapTo(HoldStatus.class).findFirst())
        .map(cache.decisions()::unlessExpired)
        .orElse(HoldStatus.UNKNOWN);
  }

  @Override
  public List<HoldEntry> due(HoldKind kind, Optional<HoldEntry> after, long beforeMs, int limit) {
    if (after.isPresent()) {
      return dueAfter(kind, after.get(), beforeMs, limit);
    }
    DueTimeLowerBounds.LowerBound lowerBound = cache.dueTimeLowerBounds().of(kind);
    DueTimeLowerBounds.DueScan dueScan = lowerBound.begin();
    long firstMs = Long.MIN_VALUE;
    try {
      List<HoldEntry> found = dueBetween(kind, dueScan.fromMs(), beforeMs, limit);
      firstMs = found.isEmpty() ? beforeMs : found.getFirst().wakeAtMs();
      return found;
    } finally {
      lowerBound.end(dueScan, firstMs);
    }
  }

  private List<HoldEntry> dueBetween(HoldKind kind, long fromMs, long beforeMs, int limit) {
    return readers.read(handle ->
        handle
            .createQuery(DUE)
            .bind("kind", kind.code())
            .bind("fromMs", fromMs)
            .bind("beforeMs", beforeMs)
            .bind("limit", limit)
            .map(this::entry)
            .list());
  }

  /**
   * Uses two queries, so that each is one range of the index on every database. PostgreSQL cannot
   * start a scan at a condition with {@code or}, and MySQL cannot at a comparison of rows.
   */
  private List<HoldEntry> dueAfter(HoldKind kind, HoldEntry after, long beforeMs, int limit) {
    readers.checkOpen();
    if (after.wakeAtMs() >= beforeMs) {
      return List.of();
    }
    List<HoldEntry> found =
        new ArrayList<>(
            readers.read(handle ->
                handle
                    .createQuery(DUE_AT)
                    .bind("kind", kind.code())
                    .bind("afterMs", after.wakeAtMs())
                    .bind("afterId", after.id())
                    .bind("limit", limit)
                    .map(this::entry)
                    .list()));
    if (found.size() < limit) {
      found.addAll(dueBetween(kind, after.wakeAtMs() + 1, beforeMs, limit - found.size()));
    }
    return found;
  }

  @Override
  public List<HoldEntry> scan(HoldKind kind, Optional<HoldId> after, int limit) {
    return readers.read(handle ->
        page(handle, SCAN, after)
            .bind("kind", kind.code())
            .bind("limit", limit)
            .map(this::entry)
            .list());
  }

  /**
   * Lets the database filter on the column {@code message_keys}, so that only the keys of possible
   * matches are transferred.
   */
  @Override
  public Matches withKey(HoldKind kind, String key, Optional<HoldId> after, int maxScanned) {
    record Scanned(HoldId id, Optional<HoldEntry> match) {}
    List<Scanned> scanned =
        readers.read(handle ->
            page(handle, WITH_KEY, after)
                .bind("kind", kind.code())
                .bind("limit", maxScanned)
                .bind("pattern", "%" + key.replaceAll("[!%_]", "!$0") + "%")
                .map((row, context) -> {
                  String keys = row.getString("message_keys");
                  boolean matches = keys != null && List.of(keys.split(" ")).contains(key);
                  return new Scanned(
                      HoldIdCodec.read(row, "hold_id"),
                      matches ? Optional.of(entry(row, context)) : Optional.empty());
                })
                .list());
    return new Matches(
        scanned.stream().flatMap(it -> it.match().stream()).toList(),
        scanned.size() < maxScanned ? Optional.empty() : Optional.of(scanned.getLast().id()));
  }

  @Override
  public List<DecidedHold> decided(Optional<HoldId> after, int limit) {
    return readers.read(handle ->
        page(handle, DECIDED, after)
            .bind("sinceMs", cache.decisions().sinceMs())
            .bind("limit", limit)
            .mapTo(DecidedHold.class)
            .list());
  }

  /** Creates a query for the holds after an id, or from the lowest id on. */
  private static Query page(Handle handle, String sql, Optional<HoldId> after) {
    return handle
        .createQuery(sql)
        .define("above", after.isPresent() ? ">" : ">=")
        .bind("from", after.orElse(FIRST));
  }

  @Override
  public Map<HoldGroup, Long> counts() {
    readers.checkOpen();
    return cache.holdCounts().get(() -> readers.read(HoldCountQuery::run));
  }

  @Override
  public Optional<Sizes> sizes() {
    return Optional.of(this::sizesOf);
  }

  private Map<HoldId, Integer> sizesOf(List<HoldId> ids) {
    UUID[] uuids = ids.stream().map(HoldIdCodec::uuid).toArray(UUID[]::new);
    return ids.isEmpty()
        ? Map.of()
        : readers.read(handle ->
            dialect
                .bindOneOf(handle.select(SIZES), 0, "hold_id", ColumnType.UUID, uuids)
                .map((row, _) ->
                    Map.entry(HoldIdCodec.read(row, "hold_id"), row.getInt("size_bytes")))
                .collectToMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private HoldEntry entry(ResultSet row, StatementContext context) throws SQLException {
    return HoldRowMapper.entry(row, cache.queueHeadCache());
  }
}
