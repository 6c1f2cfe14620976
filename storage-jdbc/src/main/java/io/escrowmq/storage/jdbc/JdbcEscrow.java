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
import io.escrowmq.storage.jdbc.database.SqlReads;
import io.escrowmq.storage.jdbc.rows.MessageRowMapper;
import io.escrowmq.storage.jdbc.writing.HoldRowMapper;
import io.escrowmq.storage.jdbc.writing.OwnerCache;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jdbi.v3.core.mapper.RowMapper;
import org.jdbi.v3.core.statement.StatementContext;

/** Reads held messages. All reads go to the database. */
record JdbcEscrow(SqlReads readers, OwnerCache cache) implements Escrow {

  private static final String ENTRY =
      "select hold_id, kind, wake_at_ms, held_at_ms, attributes, queue_id from mq_hold ";

  private static final HoldId FIRST = new HoldId(0, 0);
  private static final HoldId LAST = new HoldId(-1, -1);

  @Override
  public Optional<HeldMessage> get(HoldId id) {
    return readers.read(handle ->
        handle
            .select(
                ENTRY.replace("queue_id", "queue_id, " + MessageRowMapper.COLUMNS)
                    + "where hold_id = ?",
                readers.id(id))
            .map((row, _) -> {
              HoldEntry entry = HoldRowMapper.entry(row, cache.queueHeadCache());
              return new HeldMessage(
                  entry,
                  new MessageRowMapper().read(row, 7, entry.queue(), RecordAssembler.Stamp.NONE));
            })
            .findFirst());
  }

  @Override
  public HoldStatus status(HoldId id) {
    // Query the holds before the decisions. In the opposite order, a hold that is decided between
    // the two queries would be found in neither table.
    Optional<Integer> held =
        readers.read(handle ->
            handle
                .select("select 1 from mq_hold where hold_id = ?", readers.id(id))
                .mapTo(int.class)
                .findFirst());
    if (held.isPresent()) {
      return HoldStatus.HELD;
    }
    return readers
        .read(handle ->
            handle
                .select(
                    "select state, queue_offset, position, decided_ms from mq_decision"
                        + " where hold_id = ?",
                    readers.id(id))
                .map((row, _) -> HoldRowMapper.decision(row))
                .findFirst())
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
      List<HoldEntry> found =
          readers.read(handle ->
              handle
                  .select(
                      ENTRY
                          + "where kind = ? and wake_at_ms >= ? and wake_at_ms < ?"
                          + " order by wake_at_ms, hold_id fetch first ? rows only",
                      kind.code(),
                      dueScan.fromMs(),
                      beforeMs,
                      limit)
                  .map(this::entry)
                  .list());
      firstMs = found.isEmpty() ? beforeMs : found.getFirst().wakeAtMs();
      return found;
    } finally {
      lowerBound.end(dueScan, firstMs);
    }
  }

  private List<HoldEntry> dueAfter(HoldKind kind, HoldEntry after, long beforeMs, int limit) {
    return readers.read(handle ->
        handle
            .createQuery(
                ENTRY
                    + "where kind = :kind and wake_at_ms < :beforeMs and wake_at_ms >= :afterMs"
                    + " and (wake_at_ms > :afterMs or (wake_at_ms = :afterMs and hold_id > :afterId))"
                    + " order by wake_at_ms, hold_id fetch first :limit rows only")
            .bind("kind", kind.code())
            .bind("beforeMs", beforeMs)
            .bind("afterMs", after.wakeAtMs())
            .bind("afterId", readers.id(after.id()))
            .bind("limit", limit)
            .map(this::entry)
            .list());
  }

  @Override
  public List<HoldEntry> scan(HoldKind kind, Optional<HoldId> after, int limit) {
    return page(ENTRY + "where kind = ? ", kind.code(), after, limit, this::entry);
  }

  /**
   * Lets the database filter on the column {@code message_keys}, so that only possible matches are
   * transferred.
   */
  @Override
  public Matches withKey(HoldKind kind, String key, Optional<HoldId> after, int maxScanned) {
    String range = "where kind = ? and hold_id " + (after.isEmpty() ? ">= ? " : "> ? ");
    Object from = readers.id(after.orElse(FIRST));
    Optional<HoldId> last =
        readers.read(handle ->
            handle
                .select(
                    "select hold_id from mq_hold "
                        + range
                        + "order by hold_id offset ? rows fetch first 1 rows only",
                    kind.code(),
                    from,
                    maxScanned - 1)
                .map((row, _) -> HoldIdCodec.read(row, "hold_id"))
                .findFirst());
    List<Optional<HoldEntry>> found =
        readers.read(handle ->
            handle
                .select(
                    ENTRY.replace("queue_id", "queue_id, message_keys")
                        + range
                        + "and hold_id <= ? and message_keys like ? escape '!' order by hold_id",
                    kind.code(),
                    from,
                    readers.id(last.orElse(LAST)),
                    "%" + key.replaceAll("[!%_]", "!$0") + "%")
                .map((row, _) ->
                    List.of(row.getString("message_keys").split(" ")).contains(key)
                        ? Optional.of(HoldRowMapper.entry(row, cache.queueHeadCache()))
                        : Optional.<HoldEntry>empty())
                .list());
    return new Matches(found.stream().flatMap(Optional::stream).toList(), last);
  }

  @Override
  public List<DecidedHold> decided(Optional<HoldId> after, int limit) {
    return page(
        "select hold_id, state, queue_offset, position, decided_ms from mq_decision"
            + " where decided_ms >= ? ",
        cache.decisions().sinceMs(),
        after,
        limit,
        (row, _) -> new DecidedHold(HoldIdCodec.read(row, "hold_id"), HoldRowMapper.decision(row)));
  }

  /**
   * Returns a page of the rows of {@code select} in hold id order; {@code value} is the parameter
   * of its {@code where} clause.
   */
  private <T> List<T> page(
      String select, Object value, Optional<HoldId> after, int limit, RowMapper<T> mapper) {
    String order = "order by hold_id fetch first ? rows only";
    return readers.read(handle ->
        after.isEmpty()
            ? handle.select(select + order, value, limit).map(mapper).list()
            : handle
                .select(select + "and hold_id > ? " + order, value, readers.id(after.get()), limit)
                .map(mapper)
                .list());
  }

  @Override
  public Map<HoldGroup, Long> counts() {
    return readers.read(handle ->
        handle
            .select(
                "select h.kind, q.topic, count(*) from mq_hold h join mq_queue q on q.queue_id ="
                    + " h.queue_id group by h.kind, q.topic")
            .map((row, _) ->
                Map.entry(
                    new HoldGroup(HoldKind.ofCode(row.getInt(1)), row.getString(2)),
                    row.getLong(3)))
            .collectToMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private HoldEntry entry(ResultSet row, StatementContext context) throws SQLException {
    return HoldRowMapper.entry(row, cache.queueHeadCache());
  }
}
