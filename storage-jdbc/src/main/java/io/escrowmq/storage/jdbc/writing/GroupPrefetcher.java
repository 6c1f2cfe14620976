package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.rows.IndexHash;
import io.escrowmq.database.store.rows.PropertiesJson;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.GroupOverlay.IdState;
import io.escrowmq.database.store.writing.GroupOverlay.RowKey;
import io.escrowmq.database.store.writing.GroupOverlay.RowState;
import io.escrowmq.database.store.writing.HeldRow;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableOwnership;
import io.escrowmq.storage.jdbc.database.HoldIdCodec;
import io.escrowmq.storage.jdbc.database.HoldRowMapper;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.mapper.RowMapper;

/** Reads the data that the batches of a group need: holds, decisions, required rows and leases. */
record GroupPrefetcher(
    Handle handle,
    SqlDialect dialect,
    QueueHeadCache queueHeadCache,
    DeletedRowVersions deletedRows) {

  private static final String HOLDS =
      "select hold_id, kind, wake_at_ms, held_at_ms, attributes, queue_id, size_bytes, properties"
          + " from mq_hold where <oneOf> order by hold_id";
  private static final String DECISIONS =
      "select hold_id, state, queue_offset, position, decided_ms from mq_decision where <oneOf>";
  private static final String ROW_COLUMNS =
      "row_key, version, case when table_name = '"
          + TableOwnership.TABLE
          + "' then row_value end as lease";

  /** Reads the part of the overlay's read set that the overlay does not have yet. */
  void fill(GroupOverlay overlay) {
    Set<HoldId> ids = new LinkedHashSet<>();
    for (HoldId id : overlay.readSet.ids.keySet()) {
      if (!overlay.ids.containsKey(id)) {
        ids.add(id);
      }
    }
    Map<String, Set<Bytes>> rows = new LinkedHashMap<>();
    for (RowKey row : overlay.readSet.rows.keySet()) {
      if (!overlay.rows.containsKey(row)) {
        rows.computeIfAbsent(row.table(), _ -> new HashSet<>()).add(row.key());
      }
    }
    if (!ids.isEmpty()) {
      readIds(overlay, ids);
    }
    for (Map.Entry<String, Set<Bytes>> table : rows.entrySet()) {
      readRows(overlay, table.getKey(), table.getValue());
    }
  }

  private void readIds(GroupOverlay overlay, Set<HoldId> ids) {
    UUID[] uuids = ids.stream().map(HoldIdCodec::uuid).toArray(UUID[]::new);
    Map<HoldId, HeldRow> held = byId(HOLDS, uuids, (row, _) -> held(row));
    Map<HoldId, HoldStatus> decided =
        byId(DECISIONS, uuids, (row, _) -> HoldRowMapper.decision(row));
    for (HoldId id : ids) {
      HoldStatus decision = decided.getOrDefault(id, HoldStatus.UNKNOWN);
      overlay.ids.put(id, new IdState(held.get(id), decision));
    }
  }

  private <T> Map<HoldId, T> byId(String select, UUID[] ids, RowMapper<T> mapper) {
    return dialect
        .bindOneOf(handle.select(select), 0, "hold_id", ColumnType.UUID, ids)
        .map(
            (row, context) -> Map.entry(HoldIdCodec.read(row, "hold_id"), mapper.map(row, context)))
        .collectToMap(Map.Entry::getKey, Map.Entry::getValue);
  }

  private HeldRow held(ResultSet row) throws SQLException {
    HoldEntry entry = HoldRowMapper.entry(row, queueHeadCache);
    String properties = row.getString("properties");
    return new HeldRow(
        entry,
        row.getInt("size_bytes"),
        () -> IndexHash.all(entry.queue().topic(), PropertiesJson.read(properties)),
        null);
  }

  private void readRows(GroupOverlay overlay, String table, Set<Bytes> keys) {
    for (Bytes key : keys) {
      overlay.rows.put(new RowKey(table, key), new RowState(Mutation.Require.ABSENT, null));
    }
    new RowQueries(dialect, "mq_row", deletedRows)
        .byKeys(handle, ROW_COLUMNS, table, keys)
        .reduceResultSet(
            overlay.rows,
            (rows, row, _) -> {
              byte[] lease = row.getBytes("lease");
              rows.put(
                  new RowKey(table, Bytes.wrap(row.getBytes("row_key"))),
                  new RowState(row.getLong("version"), lease == null ? null : Bytes.wrap(lease)));
              return rows;
            });
  }
}
