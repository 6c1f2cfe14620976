package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.SessionKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Indexes all sessions by key. For a disconnected session, only the incarnation and the expiry time
 * are in memory; the rest is in its row.
 */
final class SessionRegistry {

  private final NavigableMap<SessionKey, Entry> entries = new TreeMap<>();
  private final Map<String, Integer> storedByUser = new HashMap<>();
  private final AtomicLong connected = new AtomicLong();
  private final AtomicLong stored = new AtomicLong();
  private long earliestExpiryMs = Long.MAX_VALUE;

  /** A connected or disconnected session. */
  sealed interface Entry {

    long incarnation();

    /** Returns whether the session is persistent, that is, has a row. */
    boolean isStored();
  }

  record Connected(ConnectedSession session, SessionHandle sessionHandle) implements Entry {

    @Override
    public long incarnation() {
      return session.identity.incarnation();
    }

    @Override
    public boolean isStored() {
      return session.identity.stored();
    }
  }

  /**
   * A disconnected session. The expiry uses {@link SessionContext#steadyMs}, so that a wrong wall
   * clock cannot expire the session.
   */
  record Disconnected(long incarnation, long expiresAtMs) implements Entry {

    @Override
    public boolean isStored() {
      return true;
    }
  }

  @Nullable Entry find(SessionKey key) {
    return entries.get(key);
  }

  void put(SessionKey key, Entry entry) {
    remove(key);
    entries.put(key, entry);
    count(key, entry, 1);
    if (entry instanceof Disconnected disconnected) {
      earliestExpiryMs = Math.min(earliestExpiryMs, disconnected.expiresAtMs());
    }
  }

  void remove(SessionKey key) {
    Entry entry = entries.remove(key);
    if (entry != null) {
      count(key, entry, -1);
    }
  }

  private void count(SessionKey key, Entry entry, int delta) {
    if (entry instanceof Connected) {
      connected.addAndGet(delta);
    }
    if (entry.isStored()) {
      stored.addAndGet(delta);
      storedByUser.merge(key.user(), delta, (a, b) -> a + b == 0 ? null : a + b);
    }
  }

  int storedOf(String user) {
    return storedByUser.getOrDefault(user, 0);
  }

  /** Returns the number of connected sessions. Thread-safe. */
  long connected() {
    return connected.get();
  }

  /** Returns the number of persistent sessions. Thread-safe. */
  long stored() {
    return stored.get();
  }

  /** Returns the keys of the expired sessions; the caller removes them. */
  List<SessionKey> expired(long nowMs) {
    if (nowMs < earliestExpiryMs) {
      return List.of();
    }
    earliestExpiryMs = Long.MAX_VALUE;
    List<SessionKey> expired = new ArrayList<>();
    entries.forEach((key, entry) -> {
      if (entry instanceof Disconnected disconnected) {
        if (disconnected.expiresAtMs() <= nowMs) {
          expired.add(key);
        } else {
          earliestExpiryMs = Math.min(earliestExpiryMs, disconnected.expiresAtMs());
        }
      }
    });
    return expired;
  }

  Stream<Map.Entry<SessionKey, Entry>> after(Optional<SessionKey> key) {
    return key.map(it -> entries.tailMap(it, false)).orElse(entries).entrySet().stream();
  }
}
