package io.escrowmq.links.connector;

import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.links.protocol.RemoteEndpoint;
import io.escrowmq.links.session.LinkRoute;
import io.escrowmq.links.session.LinkSession;
import io.escrowmq.spi.protocol.BrokerException;
import java.util.List;
import java.util.Set;

/**
 * Copies messages from one source broker to one receiving broker until the link is closed, and
 * retries after every failure.
 */
final class TransferLoop {

  /**
   * The maximum wait of a read from the local broker. The wait is short, so that the loop soon
   * notices a new connection; local reads cause no network traffic.
   */
  private static final int LOCAL_WAIT_MS = 1_000;

  private static final int FAILURES_BEFORE_OBSTACLE = 8;

  private final LinkContext link;
  private final BrokerChannel channel;
  private final LinkRoute route;
  private final boolean outbound;
  private final BatchSizer sizer = new BatchSizer();
  private final RetryBackoff failureBackoff = new RetryBackoff();
  private final RetryBackoff reopenBackoff = new RetryBackoff();
  private final StoppedQueueTracker stopped;
  private int failures;
  private String lastError = "";
  private volatile List<String> obstacles = List.of();
  private volatile Set<String> missingSourceTopics = Set.of();

  TransferLoop(LinkContext link, BrokerChannel channel, LinkRoute route) {
    this.link = link;
    this.channel = channel;
    this.route = route;
    this.outbound = route.sourceSite().equals(link.ownSite());
    this.stopped = new StoppedQueueTracker(link.time());
  }

  List<String> obstacles() {
    return obstacles;
  }

  Set<String> missingSourceTopics() {
    return missingSourceTopics;
  }

  void run() {
    while (link.threads().isOpen()) {
      channel
          .awaitConnection()
          .ifPresentOrElse(this::runSession, () -> link.threads().pause(LOCAL_WAIT_MS / 10));
    }
  }

  private void runSession(LinkConnection connection) {
    try {
      LinkSession session = open(connection);
      if (failures < FAILURES_BEFORE_OBSTACLE) {
        obstacles = session.obstacles();
      }
      missingSourceTopics = session.missingSourceTopics();
      stopped.deferredQueues().forEach(session::pause);
      copy(session, connection);
    } catch (RuntimeException e) {
      sizer.onFailure();
      boolean stale =
          e instanceof BrokerException known && known.code() == LinkEndpoint.STALE_SESSION;
      // A lost connection is not reported here, because BrokerChannel reports it.
      if (connection.isOpen() && !stale) {
        lastError = link.threads().report(e, lastError);
        if (++failures >= FAILURES_BEFORE_OBSTACLE || BrokerChannel.isRefusal(e)) {
          obstacles =
              List.of("No messages are copied from site " + route.sourceSite() + ": " + lastError);
        }
      }
      link.threads().pause(failureBackoff.nextDelayMs());
    }
  }

  /**
   * Opens a session that uses only this connection, because the copied offsets must be compared
   * with the source again after each reconnect.
   */
  private LinkSession open(LinkConnection connection) {
    LinkEndpoint remote =
        new RemoteEndpoint((call, body, waitMs) -> link.call(connection, call, body, waitMs));
    if (!outbound) {
      return LinkSession.open(route.withSource(remote));
    }
    link.sessionLock().lock();
    try {
      return LinkSession.open(route.withReceiver(remote));
    } finally {
      link.sessionLock().unlock();
    }
  }

  /**
   * Copies batches until the link or the connection closes, or until it is time to open a new
   * session, which retries the queues that an error has stopped.
   */
  private void copy(LinkSession session, LinkConnection connection) {
    long reopenAtMs = link.time().steadyMs() + reopenBackoff.nextDelayMs();
    boolean backlog = true;
    while (link.threads().isOpen() && connection.isOpen()) {
      long waitMs = session.needsRetry() ? reopenAtMs - link.time().steadyMs() : Long.MAX_VALUE;
      backlog =
          copyBatch(
              session,
              backlog
                  ? 0
                  : Math.clamp(waitMs, 0, outbound ? LOCAL_WAIT_MS : LinkLimits.MAX_WAIT_MS));
      failures = 0;
      lastError = "";
      obstacles = session.obstacles();
      failureBackoff.reset();
      if (waitMs <= 0) {
        return;
      }
      if (!session.needsRetry() && !backlog) {
        reopenBackoff.reset();
      }
    }
  }

  /** Copies one batch, and returns whether more messages are waiting at the source. */
  private boolean copyBatch(LinkSession session, int waitMs) {
    long readAtMs = link.time().steadyMs();
    LinkBatch batch = session.read(sizer.maxBytes(), waitMs);
    if (batch.parts().isEmpty()) {
      // A batch can be empty and still report a backlog, because retention can delete messages
      // while the source reads them. Pause before the next read in that case.
      link.threads().pause(batch.hasMore() ? LOCAL_WAIT_MS : 0);
      return false;
    }
    stopped.store(
        session, batch, sizer.maxBytes(), waitMs == 0 ? readAtMs : link.time().steadyMs());
    long rateDelayMs = (outbound ? link.outboundRate() : link.inboundRate()).delayMs();
    link.threads()
        .pause(Math.max(rateDelayMs, batch.hasMore() ? 0 : link.settings().linger().toMillis()));
    if (batch.hasMore() && waitMs == 0) {
      sizer.onFullBatch(batch, link.time().steadyMs() - readAtMs);
    }
    return batch.hasMore();
  }
}
