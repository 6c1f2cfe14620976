package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.DeviceTable;
import io.escrowmq.device.topics.rows.ReaderRow;
import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.device.topics.rows.SessionWriter;
import io.escrowmq.device.topics.rows.WillRow;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Tables;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Recovers the session state that the previous server process left in the store. For sessions that
 * were connected at the time, the reader offsets are copied into the session rows before any reader
 * advances again.
 */
record SessionRecovery(
    SessionContext sessionContext, SessionRegistry sessionRegistry, WillPublisher willPublisher) {

  /** Runs the recovery. Blocks. Changes nothing if a read fails. */
  void run() {
    SessionWriter sessionWriter = sessionContext.sessionWriter();
    List<Runnable> changes = new ArrayList<>();
    Map<String, Map<QueueId, Long>> readers = new HashMap<>();
    ReaderRow.offsets(sessionWriter)
        .forEach((queue, offset) -> {
          readers.computeIfAbsent(queue.topic(), _ -> new HashMap<>()).put(queue, offset);
          changes.add(
              () -> sessionWriter.delete(DeviceTable.READERS, new ReaderRow(queue, offset).key()));
        });
    Map<SessionKey, Long> incarnations = new HashMap<>();
    Map<Duration, Long> cutoffsByExpiry = new HashMap<>();
    sessionWriter.scan(
        DeviceTable.SESSIONS,
        Bytes.EMPTY,
        row -> {
          SessionKey key = SessionKey.of(row.key());
          SessionRow session = SessionRow.of(row.value());
          incarnations.put(key, session.incarnation());
          changes.add(session(key, session, readers, remainingExpiryMs(session, cutoffsByExpiry)));
        });
    sessionWriter.scan(
        DeviceTable.RECEIVED,
        Bytes.EMPTY,
        row -> {
          SessionKey key = SessionKey.of(row.key());
          Long incarnation = incarnations.get(key);
          if (incarnation == null
              || !row.key().startsWith(Bytes.wrap(key.childKey(incarnation).toArray()))) {
            changes.add(() -> sessionWriter.delete(DeviceTable.RECEIVED, row.key()));
          }
        });
    sessionWriter.scan(
        DeviceTable.WILLS,
        Bytes.EMPTY,
        row -> {
          Bytes key = row.key();
          long delaySeconds = WillRow.of(row.value()).delaySeconds();
          changes.add(() -> willPublisher.recovered(key, delaySeconds));
        });
    changes.forEach(Runnable::run);
  }

  private Runnable session(
      SessionKey key, SessionRow row, Map<String, Map<QueueId, Long>> readers, long leftMs) {
    SessionRegistry.Disconnected disconnected =
        new SessionRegistry.Disconnected(row.incarnation(), sessionContext.steadyMs() + leftMs);
    if (row.awaySinceMs() != SessionRow.CONNECTED) {
      return () -> sessionRegistry.put(key, disconnected);
    }
    Map<QueueId, Long> reached = new HashMap<>();
    SubscribedTopics.of(row)
        .among(readers.keySet())
        .forEach(topic -> reached.putAll(readers.getOrDefault(topic, Map.of())));
    SessionRow left = row.afterCrash(sessionContext.storeMs(), reached);
    Bytes withReaderOffsets = left.value();
    // If the row is too large with the reader offsets, they are omitted: the session receives
    // duplicates, but is not lost.
    Bytes value =
        withReaderOffsets.size() <= Tables.MAX_VALUE_BYTES
            ? withReaderOffsets
            : row.afterCrash(left.awaySinceMs(), Map.of()).value();
    return () -> {
      sessionContext.sessionWriter().put(DeviceTable.SESSIONS, key.bytes(), value);
      sessionRegistry.put(key, disconnected);
    };
  }

  /**
   * Returns the time until the session expires. The clock may be wrong at startup, so a session
   * gets its full expiry interval again unless the store's own time shows that it has expired.
   */
  private long remainingExpiryMs(SessionRow row, Map<Duration, Long> cutoffsByExpiry) {
    Duration expiry = Duration.ofSeconds(row.expirySeconds());
    if (row.awaySinceMs() == SessionRow.CONNECTED) {
      return expiry.toMillis();
    }
    long beforeMs =
        cutoffsByExpiry.computeIfAbsent(expiry, sessionContext.services().rows()::writtenBefore);
    return row.awaySinceMs() < beforeMs ? 0 : expiry.toMillis();
  }
}
