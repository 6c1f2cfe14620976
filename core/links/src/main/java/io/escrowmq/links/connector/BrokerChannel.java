package io.escrowmq.links.connector;

import io.escrowmq.links.protocol.RemoteEndpoint;
import io.escrowmq.links.protocol.SiteReport;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.links.LinkCall;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one connection to a broker of the linked site, reconnects after failures, and periodically
 * exchanges status reports (lag and problems) with that broker. Thread-safe.
 */
final class BrokerChannel implements RemoteEndpoint.Transport {

  private static final Logger LOG = LoggerFactory.getLogger(BrokerChannel.class);
  private static final long REPORT_CHECK_INTERVAL_MS = 5_000;

  /**
   * The maximum time between two status reports. The reports also serve as heartbeats, because
   * servers close a connection that is idle for two minutes.
   */
  private static final long IDLE_REPORT_INTERVAL_MS = 55_000;

  private final LinkContext link;
  private final String broker;
  private volatile @Nullable LinkConnection connection;
  private volatile CountDownLatch connected = new CountDownLatch(1);
  private volatile String error = "";
  private volatile boolean refused;

  /**
   * Creates a channel. If {@code established} is an open connection, the channel uses that
   * connection before it opens a new one.
   */
  BrokerChannel(LinkContext link, String broker, @Nullable LinkConnection established) {
    this.link = link;
    this.broker = broker;
    this.connection = established;
  }

  /** Runs until the link is closed. */
  void run() {
    RetryBackoff backoff = new RetryBackoff();
    for (int attempt = 0; link.threads().isOpen(); attempt++) {
      LinkConnection known = connection;
      try (LinkConnection opened = known != null && known.isOpen() ? known : connect(attempt)) {
        connection = opened;
        error = "";
        refused = false;
        connected.countDown();
        backoff.reset();
        LOG.info("the link to {} is connected to broker {}", link.settings().site(), broker);
        reportWhileOpen(opened);
      } catch (RuntimeException e) {
        error = link.threads().report(e, error);
        refused = isRefusal(e);
      }
      if (connected.getCount() == 0) {
        connected = new CountDownLatch(1);
      }
      link.threads().pause(backoff.nextDelayMs());
    }
  }

  /**
   * Whether a failure is a rejection that persists until an operator acts, such as a denied login.
   */
  static boolean isRefusal(RuntimeException failure) {
    return failure instanceof BrokerException known && known.code().kind() == ErrorCode.Kind.USER;
  }

  private LinkConnection connect(int attempt) {
    SiteDirectory directory = SiteDirectory.query(link, attempt);
    LinkConnection direct = directory.connection();
    String address = directory.brokers().get(broker);
    if (address == null) {
      if (direct != null) {
        direct.close();
      }
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "site %s no longer lists the broker %s".formatted(link.settings().site(), broker),
          "If the brokers of that site were renamed, restart this server.");
    }
    if (direct != null) {
      return direct;
    }
    LinkConnection opened = new LinkConnection(address, link.settings().remote(), attempt);
    try {
      // Verify the broker's name, because the address of a broker that has moved may belong to
      // another broker by now.
      if (!link.exchangeReports(opened, ownReport()).broker().equals(broker)) {
        throw new BrokerException(
            ErrorCode.NOT_SERVING, "broker " + broker + " has moved from " + address, "");
      }
      return opened;
    } catch (RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  private SiteReport ownReport() {
    return link.engine().reportFor(link.settings().site());
  }

  private void reportWhileOpen(LinkConnection opened) {
    CountDownLatch closed = new CountDownLatch(1);
    opened.whenClosed(closed::countDown);
    long intervalMs =
        Math.clamp(
            link.settings().linger().toMillis(), REPORT_CHECK_INTERVAL_MS, IDLE_REPORT_INTERVAL_MS);
    List<?> reported = List.of();
    long unreportedMs = 0;
    boolean backlog = true;
    while (link.threads().isOpen()) {
      link.threads().await(closed, intervalMs);
      unreportedMs += intervalMs;
      SiteReport own = ownReport();
      List<?> state = List.of(own.queues(), own.problems());
      if (backlog
          || !state.equals(reported)
          || unreportedMs + intervalMs > IDLE_REPORT_INTERVAL_MS
          || !opened.isOpen()) {
        backlog =
            link.exchangeReports(opened, own).queues().stream().anyMatch(it -> it.waiting() > 0);
        reported = state;
        unreportedMs = 0;
      }
    }
  }

  @Override
  public byte[] call(LinkCall call, byte[] body, int waitMs) {
    LinkConnection current = connection;
    if (current == null) {
      throw new BrokerException(
          ErrorCode.NOT_SERVING, "broker " + broker + " is not connected", "");
    }
    return link.call(current, call, body, waitMs);
  }

  /** Returns the open connection; waits up to five seconds if there is none. */
  Optional<LinkConnection> awaitConnection() {
    link.threads().await(connected, REPORT_CHECK_INTERVAL_MS);
    return Optional.ofNullable(connection).filter(LinkConnection::isOpen);
  }

  boolean isConnected() {
    LinkConnection current = connection;
    return current != null && current.isOpen();
  }

  String error() {
    return error;
  }

  boolean isRefused() {
    return refused;
  }

  void close() {
    Optional.ofNullable(connection).ifPresent(LinkConnection::close);
  }
}
