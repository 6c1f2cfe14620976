package io.escrowmq.outbox;

import io.escrowmq.light.internal.PropertyCodec;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Passes the decisions of relays to the sends of their {@link OutboxTable}. A send costs nothing
 * while all relays have accepted their tables. Thread-safe.
 */
final class SendGuard {
  /**
   * The property from which the broker learns whose permissions a row needs besides the relay's.
   */
  static final String SENDER_PROPERTY = "ESCROW_OUTBOX_SENDER";

  private final Set<OutboxOwnership> attached = new HashSet<>();
  private final Set<OutboxOwnership> unaccepted = ConcurrentHashMap.newKeySet();
  private final Set<OutboxOwnership> relayedByOthers = ConcurrentHashMap.newKeySet();
  private volatile String user = "";

  synchronized void attach(OutboxOwnership relay, String relayUser) {
    // A process with several users has the permissions of each.
    user = attached.isEmpty() || user.equals(relayUser) ? relayUser : "";
    attached.add(relay);
    update(relay, false, "");
  }

  synchronized void detach(OutboxOwnership relay) {
    update(relay, true, user);
    attached.remove(relay);
  }

  synchronized void update(OutboxOwnership relay, boolean accepted, String relayingUser) {
    if (attached.contains(relay)) {
      setMember(unaccepted, relay, !accepted);
      setMember(relayedByOthers, relay, !relayingUser.equals(user));
      notifyAll();
    }
  }

  private static void setMember(Set<OutboxOwnership> set, OutboxOwnership relay, boolean member) {
    if (member) {
      set.add(relay);
    } else {
      set.remove(relay);
    }
  }

  /** Adds this process's user to a row's properties if another user may relay the row. */
  String withSender(String properties) {
    String name = user;
    return name.isEmpty() || relayedByOthers.isEmpty()
        ? properties
        : PropertyCodec.with(properties, SENDER_PROPERTY, name);
  }

  /**
   * Throws if the connection's table belongs to another cluster. Briefly awaits a first decision.
   */
  void check(OutboxTable table, Connection connection) throws SQLException {
    if (unaccepted.isEmpty()) {
      return;
    }
    Optional<String> refusal = refusal(table.location(connection));
    if (refusal.isPresent()) {
      throw new SQLNonTransientException(refusal.get());
    }
  }

  /** Returns the reason why {@link #check} throws for the table at a location. */
  Optional<String> refusal(String location) {
    for (OutboxOwnership relay : unaccepted) {
      awaitDecision(relay, location);
      Optional<String> refusal = relay.refusal(location);
      if (refusal.isPresent()) {
        return refusal;
      }
    }
    return Optional.empty();
  }

  private synchronized void awaitDecision(OutboxOwnership relay, String location) {
    try {
      long waitMs = relay.remainingWaitMs(location);
      while (waitMs > 0 && unaccepted.contains(relay)) {
        wait(waitMs);
        waitMs = relay.remainingWaitMs(location);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
