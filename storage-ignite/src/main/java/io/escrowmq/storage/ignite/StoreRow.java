package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_STORE;

import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.spi.storage.StorageException;
import org.apache.ignite.table.Tuple;
import org.jspecify.annotations.Nullable;

/**
 * A store's row of {@code mq_store}, which every commit replaces.
 *
 * @param owner the id of the session that may write; empty if the store was released
 * @param attempt distinguishes the owner's transactions, including heartbeats and retries
 * @param previousOwner the session from which the owner took the store
 * @param previousGroup the last group that the previous owner committed
 * @param headsPosition the position up to which {@code mq_queue} reflects all messages
 * @param counters the number of the last committed group, and otherwise the state of the mutable
 *     tables
 * @param redoId the id of the last group in the {@link RedoLog}; null when that group is complete
 */
record StoreRow(
    String owner,
    long attempt,
    String previousOwner,
    long previousGroup,
    long headsPosition,
    StoreCounters counters,
    @Nullable String redoId) {

  /** Format 1 differs only in that it lacks the redo log. */
  private static final int FORMAT = 2;

  /** Decodes a row; a missing row is an empty store without an owner. */
  static StoreRow of(@Nullable Tuple row) {
    StoreCounters counters = new StoreCounters();
    if (row == null) {
      return new StoreRow("", 0, "", 0, 0, counters, null);
    }
    int format = row.intValue("format_version");
    if (format < 1 || format > FORMAT) {
      throw StorageException.fatal(
          "the store has the format %s, and this plug-in knows only the formats 1 to %s"
              .formatted(format, FORMAT),
          "Install the version of the plug-in that last wrote to the store.");
    }
    counters.lastGroup = row.longValue("group_no");
    counters.lastPosition = row.longValue("last_position");
    counters.lastVersion = row.longValue("last_version");
    counters.lastQueueId = row.intValue("last_queue_id");
    counters.storeMs = row.longValue("store_ms");
    counters.visibleMessages = row.longValue("visible_messages");
    counters.visibleBytes = row.longValue("visible_bytes");
    counters.holds = row.longValue("holds");
    return new StoreRow(
        row.stringValue("owner"),
        row.longValue("attempt"),
        row.stringValue("previous_owner"),
        row.longValue("previous_group"),
        row.longValue("heads_position"),
        counters,
        row.value("redo_id"));
  }

  static StoreRow read(StoreReader reader) {
    return of(reader.get(MQ_STORE).orElse(null));
  }

  Tuple toTuple(String store) {
    return MQ_STORE
        .key(store)
        .set("format_version", FORMAT)
        .set("owner", owner)
        .set("attempt", attempt)
        .set("previous_owner", previousOwner)
        .set("previous_group", previousGroup)
        .set("heads_position", headsPosition)
        .set("group_no", counters.lastGroup)
        .set("last_position", counters.lastPosition)
        .set("last_version", counters.lastVersion)
        .set("last_queue_id", counters.lastQueueId)
        .set("store_ms", counters.storeMs)
        .set("visible_messages", counters.visibleMessages)
        .set("visible_bytes", counters.visibleBytes)
        .set("holds", counters.holds)
        .set("redo_id", redoId);
  }

  /** Returns the same data under the given owner. */
  StoreRow ownedBy(String newOwner, long newAttempt) {
    return newOwner.equals(owner)
        ? next(newAttempt, headsPosition, counters, redoId)
        : new StoreRow(
            newOwner, newAttempt, owner, counters.lastGroup, headsPosition, counters, redoId);
  }

  StoreRow next(
      long newAttempt,
      long newHeadsPosition,
      StoreCounters newCounters,
      @Nullable String newRedoId) {
    return new StoreRow(
        owner, newAttempt, previousOwner, previousGroup, newHeadsPosition, newCounters, newRedoId);
  }

  boolean isSameTransaction(StoreRow other) {
    return owner.equals(other.owner) && attempt == other.attempt;
  }

  boolean isSameGroup(StoreRow other) {
    return owner.equals(other.owner) && counters.lastGroup == other.counters.lastGroup;
  }
}
