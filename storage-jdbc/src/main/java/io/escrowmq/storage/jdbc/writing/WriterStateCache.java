package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.GroupOverlay.IdState;
import io.escrowmq.database.store.writing.GroupOverlay.RowKey;
import io.escrowmq.database.store.writing.GroupOverlay.RowState;
import io.escrowmq.database.store.writing.GroupReadSet;
import io.escrowmq.database.store.writing.HeldRow;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableOwnership;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The recent holds and row versions that one writer session has committed, so that the session need
 * not read them back. The entries are valid if no other session has written since, which the fence
 * of every commit verifies. A new session starts with an empty cache, so a commit with an unknown
 * outcome, a takeover or a rewind needs no invalidation. Not thread-safe.
 */
final class WriterStateCache {

  static final int MAX_HOLDS = 8_192;
  static final int MAX_ROWS = 2_048;

  /** A hold with more index entries is not cached, which bounds the size of an entry. */
  private static final int MAX_HASHES = 16;

  /**
   * For how many groups nothing is assumed after a batch has repeated a hold id or a row key.
   * Repeats come in bursts, and each wrong assumption costs a rollback.
   */
  static final int GROUPS_READ_AFTER_REPEAT = 32;

  private final SequencedMap<HoldId, HeldRow> holds = new LinkedHashMap<>();
  private final SequencedMap<RowKey, RowState> rows = new LinkedHashMap<>();

  /** Starts at 1, because clients repeat their requests after the end of a session. */
  private int groupsToRead = 1;

  /**
   * Copies the cached part of the overlay's read set into the overlay, and assumes that the ids of
   * new holds are unused and that rows which must be absent are absent. Returns false if nothing
   * was added.
   */
  boolean fill(GroupOverlay overlay) {
    overlay.readSet.ids.forEach((id, onlyCreated) -> {
      HeldRow held = holds.get(id);
      if (held != null) {
        overlay.ids.put(id, new IdState(held, HoldStatus.UNKNOWN));
      } else if (onlyCreated && groupsToRead == 0) {
        overlay.ids.put(id, new IdState(null, HoldStatus.UNKNOWN));
        overlay.assumedNew.add(id);
      }
    });
    overlay.readSet.rows.forEach((key, expectedAbsent) -> {
      RowState row = rows.get(key);
      if (row != null) {
        overlay.rows.put(key, new RowState(row.version, row.value));
      } else if (expectedAbsent && groupsToRead == 0) {
        overlay.rows.put(key, new RowState(Mutation.Require.ABSENT, null));
        overlay.assumedAbsent.add(key);
      }
    });
    return !overlay.ids.isEmpty() || !overlay.rows.isEmpty();
  }

  /** Applies a committed group, and evicts the oldest entries. */
  void update(GroupOverlay committed) {
    GroupReadSet readSet = committed.readSet;
    if (groupsToRead > 0 && (readSet.ids.containsValue(true) || readSet.rows.containsValue(true))) {
      groupsToRead--;
    }
    readSet.ids.forEach((id, onlyCreated) -> {
      IdState state = committed.id(id);
      if (onlyCreated && state.wasUsed() && !holds.containsKey(id)) {
        groupsToRead = GROUPS_READ_AFTER_REPEAT;
      }
      updateHold(id, state.held);
    });
    committed.rows.forEach((key, row) -> updateRow(key, row, readSet));
    evict(holds, MAX_HOLDS);
    evict(rows, MAX_ROWS);
  }

  private void updateRow(RowKey key, RowState row, GroupReadSet readSet) {
    boolean wasCached = rows.remove(key) != null;
    if (!wasCached && row.existedBefore && readSet.rows.getOrDefault(key, false)) {
      groupsToRead = GROUPS_READ_AFTER_REPEAT;
    }
    // Most rows are never part of a precondition, and only the value of a lease is.
    if (row.version != Mutation.Require.ABSENT && (wasCached || readSet.rows.containsKey(key))) {
      boolean lease = key.table().equals(TableOwnership.TABLE);
      rows.put(key, new RowState(row.version, lease ? row.value : null));
    }
  }

  private void updateHold(HoldId id, @Nullable HeldRow held) {
    boolean wasCached = holds.remove(id) != null;
    if (held != null && (wasCached || held.message() != null)) {
      Set<Long> hashes = held.hashes().get();
      if (hashes.size() <= MAX_HASHES) {
        holds.put(id, new HeldRow(held.entry(), held.sizeBytes(), () -> hashes, null));
      }
    }
  }

  private static void evict(SequencedMap<?, ?> entries, int maxSize) {
    while (entries.size() > maxSize) {
      entries.pollFirstEntry();
    }
  }
}
