package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.clients.ConnectRequest;
import io.escrowmq.device.topics.rows.DeviceTable;
import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.device.topics.rows.WillRow;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the will messages (MQTT's last will) of clients that disconnect unexpectedly. A will is
 * stored in a table row before the connect is acknowledged. The row is deleted in the same atomic
 * write that publishes the will.
 */
final class WillPublisher {

  /**
   * After a crash all clients are disconnected; their wills are delayed by at least this long, so
   * that the clients can reconnect.
   */
  static final Duration GRACE = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(WillPublisher.class);
  private static final long RETRY_BACKOFF_MS = 1_000;

  private final SessionContext sessionContext;
  private final Map<SessionKey, List<PendingWill>> bySession = new HashMap<>();

  /** The wills whose clients are disconnected. */
  private final Set<PendingWill> waiting = new LinkedHashSet<>();

  private static final class PendingWill {
    private final SessionKey session;
    private final Bytes row;
    private final long delaySeconds;

    /**
     * When the will is due, by the monotonic clock, so that a wrong wall clock cannot publish the
     * will early or late.
     */
    private long dueAtMs = Long.MAX_VALUE;

    /**
     * Whether the connection ended because the server stopped, and not through a failure of the
     * client.
     */
    private boolean lostByServerStop;

    PendingWill(SessionKey session, Bytes row, long delaySeconds) {
      this.session = session;
      this.row = row;
      this.delaySeconds = delaySeconds;
    }
  }

  WillPublisher(SessionContext sessionContext) {
    this.sessionContext = sessionContext;
  }

  void add(ConnectRequest request, ConnectRequest.Will will) {
    SessionKey key = request.clientIdentity().key();
    Bytes row = Bytes.wrap(key.childKey(sessionContext.random().number()).toArray());
    long delaySeconds = Math.min(will.delaySeconds(), request.expirySeconds());
    long credentialHash =
        request
            .clientIdentity()
            .caller()
            .user()
            .map(it -> WillRow.credentialHashOf(it, row))
            .orElse(0L);
    WillRow value =
        new WillRow(
            request.clientIdentity().address().getAddress(),
            credentialHash,
            delaySeconds,
            will.message());
    sessionContext.sessionWriter().put(DeviceTable.WILLS, row, value.value());
    bySession
        .computeIfAbsent(key, _ -> new ArrayList<>(1))
        .add(new PendingWill(key, row, will.delaySeconds()));
  }

  /** Schedules a will that was recovered from the store at startup. */
  void recovered(Bytes row, long delaySeconds) {
    PendingWill will = new PendingWill(SessionKey.of(row), row, delaySeconds);
    will.lostByServerStop = true;
    will.dueAtMs = sessionContext.steadyMs() + Math.max(GRACE.toMillis(), delaySeconds * 1000);
    bySession.computeIfAbsent(will.session, _ -> new ArrayList<>(1)).add(will);
    waiting.add(will);
  }

  /**
   * Schedules the wills of a connection that closed without cancelling them. A will is due no later
   * than the given session expiry.
   */
  void onConnectionLost(SessionKey session, long expirySeconds) {
    long nowMs = sessionContext.steadyMs();
    for (PendingWill will : List.copyOf(bySession.getOrDefault(session, List.of()))) {
      will.dueAtMs = nowMs + Math.min(will.delaySeconds, expirySeconds) * 1000;
      waiting.add(will);
      if (will.dueAtMs <= nowMs) {
        send(will);
      }
    }
  }

  /**
   * Publishes or cancels the pending wills of a client that has reconnected.
   *
   * @param resumed whether the client resumes its session
   */
  void onReconnect(SessionKey session, boolean resumed) {
    long nowMs = sessionContext.steadyMs();
    publishOrCancel(session, will -> !will.lostByServerStop && (!resumed || will.dueAtMs <= nowMs));
  }

  void cancel(SessionKey session) {
    publishOrCancel(session, _ -> false);
  }

  void sendNow(SessionKey session) {
    publishOrCancel(session, _ -> true);
  }

  private void publishOrCancel(SessionKey session, Predicate<PendingWill> isSent) {
    for (PendingWill will : List.copyOf(bySession.getOrDefault(session, List.of()))) {
      if (isSent.test(will)) {
        send(will);
      } else {
        remove(will);
        sessionContext.sessionWriter().delete(DeviceTable.WILLS, will.row);
      }
    }
  }

  boolean has(SessionKey session) {
    return bySession.containsKey(session);
  }

  void sendDue() {
    long nowMs = sessionContext.steadyMs();
    waiting.stream().filter(will -> will.dueAtMs <= nowMs).toList().forEach(this::send);
  }

  private void remove(PendingWill will) {
    waiting.remove(will);
    bySession.computeIfPresent(
        will.session,
        (_, wills) -> {
          wills.remove(will);
          return wills.isEmpty() ? null : wills;
        });
  }

  private void send(PendingWill will) {
    remove(will);
    sessionContext.sessionWriter().whenDurable(() -> publish(will));
  }

  /**
   * Publishes a will. The write requires that the row of the will still exists and deletes that
   * row, so a retry cannot publish the will twice.
   */
  private void publish(PendingWill will) {
    String table = DeviceTable.WILLS.table();
    try {
      sessionContext
          .services()
          .rows()
          .get(table, will.row)
          .ifPresent(row -> {
            WillRow stored = WillRow.of(row.value());
            ClientIdentity clientIdentity =
                new ClientIdentity(
                    new Caller(user(will, stored), stored.from(), _ -> {}),
                    will.session.clientId(),
                    new InetSocketAddress(stored.from(), 0));
            List<Mutation> once =
                List.of(
                    new Mutation.Require(table, will.row, row.version()),
                    new Mutation.Delete(table, will.row));
            var _ =
                sessionContext
                    .publish(clientIdentity, will.session.publisherId(), stored.message(), once)
                    .whenCompleteAsync(
                        (_, failure) -> published(will, failure),
                        sessionContext.sessionTaskQueue());
          });
    } catch (BrokerException e) {
      published(will, e);
    }
  }

  /**
   * Returns the user that registered the will, or empty if authentication is disabled.
   *
   * @throws BrokerException if the client's credentials are no longer valid
   */
  private Optional<Principal> user(PendingWill will, WillRow stored) {
    Authority authority = sessionContext.services().broker().authority();
    Optional<Principal> user =
        Stream.of(will.session.user(), Principal.certificateLogin(will.session.user()))
            .flatMap(login -> authority.principal(login).stream())
            .filter(it -> stored.isRegisteredBy(it, will.row))
            .findFirst();
    if (user.isEmpty() && authority.enforced()) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "its user was deleted or disabled, or the user's secret has changed",
          "The client registers a new will when it reconnects.");
    }
    return user;
  }

  private void published(PendingWill will, @Nullable Throwable failure) {
    if (failure == null) {
      sessionContext.counters().count(SessionContext.Event.WILLS_SENT_TOTAL);
      return;
    }
    BrokerException refusal = BrokerFailures.of(failure);
    if (BrokerFailures.isPermanent(refusal)) {
      LOG.warn("The will of client {} was not published: {}", will.session, refusal.describe());
      sessionContext.counters().count(SessionContext.Event.WILLS_REFUSED_TOTAL);
      sessionContext.sessionWriter().delete(DeviceTable.WILLS, will.row);
    } else {
      will.dueAtMs = sessionContext.steadyMs() + RETRY_BACKOFF_MS;
      waiting.add(will);
    }
  }
}
