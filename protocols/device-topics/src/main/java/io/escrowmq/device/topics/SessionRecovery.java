package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.DeviceTable;
import io.escrowmq.device.topics.rows.ReaderRow;
import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.device.topics.rows.SessionStore;
import io.escrowmq.device.topics.rows.SessionWriter;
import io.escrowmq.device.topics.rows.SubscribedTopics;
import io.escrowmq.device.topics.rows.WillRow;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Recovers the session state that the previous server process left in the store. A session that was
 * connected and caught up has no current offsets of its own: its position is the stored offsets of
 * the topics' head readers. Recovery copies these offsets into the session before the readers
 * advance again.
 */
record SessionRecovery(
    SessionContext sessionContext, SessionRegistry sessionRegistry, WillPublisher willPublisher) {

  /** Runs the recovery. Blocks. Changes no session if a read fails. */
  void run() {
    SessionWriter sessionWriter = sessionContext.sessionWriter();
    sessionContext.sessionStore().recover();
    // The first lookup loads the index of retained messages. Load it at startup: otherwise the
    // first retained publish would wait for the index, and later messages would overtake it.
    var _ = sessionContext.services().retained().matching(DevicePaths.ALL, "", 1);
    sessionContext.messageClock().start();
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
    sessionContext
        .sessionStore()
        .scan((key, session) -> {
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
          } else {
            sessionContext.receivedIds().onRecovered(row);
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
    SessionRow left = row.afterCrash(sessionContext.storeTimeMs(), reached);
    return () -> {
      SessionStore store = sessionContext.sessionStore();
      if (store.put(key, left) == SessionStore.Layout.TOO_LARGE) {
        // With the head readers' offsets the session is too large, so store it without them. The
        // client then receives duplicates, but keeps its session.
        var _ = store.put(key, row.afterCrash(left.awaySinceMs(), Map.of()));
      }
      sessionRegistry.put(key, disconnected);
    };
  }

  /**
   * Returns the time until the session expires. The wall clock may be wrong at startup, so the
   * session gets its full expiry interval again, unless the store's own record of elapsed time
   * shows that the session has already expired.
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
