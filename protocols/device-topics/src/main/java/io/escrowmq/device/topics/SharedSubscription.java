package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.device.topics.rows.SubscribedTopics;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.devices.DeviceLog;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A shared subscription of a connected session. It has one {@link GroupConsumer} for each topic
 * that its filter covers and that its user may read. Confined to the session event loop.
 */
final class SharedSubscription {
  /**
   * The estimated heap of one {@link GroupConsumer}, with its waiting POP request and its buffered
   * messages.
   */
  static final int CONSUMER_BYTES = 24 << 10;

  private static final long TOPIC_SCAN_INTERVAL_MS = 500;

  private final ActiveSubscription subscription;
  private final SessionContext sessionContext;
  private final SessionDispatcher sessionDispatcher;
  private final Map<String, GroupConsumer> consumers = new LinkedHashMap<>(2);
  private long nextScanMs;
  private boolean closed;

  SharedSubscription(
      ActiveSubscription subscription,
      SessionContext sessionContext,
      SessionDispatcher sessionDispatcher) {
    this.subscription = subscription;
    this.sessionContext = sessionContext;
    this.sessionDispatcher = sessionDispatcher;
    this.nextScanMs = sessionContext.steadyMs();
    String paths = subscription.filter.paths();
    if (!DevicePaths.startsWithWildcard(paths)) {
      consumers.put(
          DevicePaths.topicOf(paths),
          new GroupConsumer(subscription, paths, sessionContext, sessionDispatcher));
    }
  }

  private boolean hasLeadingWildcard() {
    return DevicePaths.startsWithWildcard(subscription.filter.paths());
  }

  /** Returns the existing topics that a filter with a leading wildcard covers. */
  static List<String> topicsOfWildcard(DeviceLog log) {
    return log.topics().stream()
        .filter(it ->
            SubscribedTopics.matchesLeadingWildcard(it) && DevicePaths.levelOf(it).isPresent())
        .toList();
  }

  /**
   * Delivers and fetches messages while the session has room. Returns false once the subscription
   * is closed and has no unacknowledged messages.
   */
  boolean pump() {
    if (!closed && hasLeadingWildcard()) {
      sessionContext.readySessions().polling.add(subscription.session);
      if (sessionContext.steadyMs() - nextScanMs >= 0) {
        nextScanMs = sessionContext.steadyMs() + TOPIC_SCAN_INTERVAL_MS;
        topicsOfWildcard(sessionContext.services().log()).stream()
            .filter(it -> !consumers.containsKey(it))
            .forEach(this::addIfAllowed);
      }
    }
    consumers.values().removeIf(consumer -> !consumer.pump());
    if (consumers.size() > 1) {
      // Rotates the topics, so that one topic cannot always fill the session's in-flight window
      // before the others.
      String first = consumers.keySet().iterator().next();
      consumers.put(first, Objects.requireNonNull(consumers.remove(first)));
    }
    return !closed || !consumers.isEmpty();
  }

  private void addIfAllowed(String topic) {
    ConnectedSession session = subscription.session;
    String filter = subscription.filter.paths();
    String paths =
        DevicePaths.levelOf(topic).orElseThrow()
            + (filter.equals(DevicePaths.ALL) ? "/" + filter : filter.substring(1));
    if (paths.isEmpty()
        || !sessionContext
            .rights()
            .mayShare(
                session.identity.clientIdentity().caller(), paths, subscription.filter.group())) {
      return;
    }
    sessionContext
        .filterMemory()
        .reserve(session, CONSUMER_BYTES)
        .ifPresentOrElse(
            refusal ->
                session.disconnect(
                    DeviceConnection.DisconnectReason.LIMIT_EXCEEDED, refusal.describe()),
            () ->
                consumers.put(
                    topic,
                    new GroupConsumer(subscription, paths, sessionContext, sessionDispatcher)));
  }

  /**
   * Stops fetching, and returns the undelivered messages to the group.
   *
   * @param disconnected whether to return the delivered but unacknowledged messages too
   */
  void close(boolean disconnected) {
    if (!closed && hasLeadingWildcard()) {
      sessionContext
          .filterMemory()
          .release(subscription.session, (long) consumers.size() * CONSUMER_BYTES);
    }
    closed = true;
    consumers.values().forEach(consumer -> consumer.close(disconnected));
  }
}
