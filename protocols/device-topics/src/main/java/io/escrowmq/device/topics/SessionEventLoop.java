package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.spi.storage.Registration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event loop that owns all sessions of a protocol. It reads the store synchronously, but never
 * waits for a write.
 */
final class SessionEventLoop {

  private static final Logger LOG = LoggerFactory.getLogger(SessionEventLoop.class);
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The checkpoint interval. A crash loses the acknowledgements since the last checkpoint. */
  private static final long CHECKPOINT_NANOS = TimeUnit.SECONDS.toNanos(1);

  final SessionContext sessionContext;
  final TopicFeedRegistry topicFeedRegistry;
  final SessionDispatcher sessionDispatcher;
  final DeviceSubscriptions subscriptions;
  final SessionLifecycle sessionLifecycle;

  private final SessionQueueReaders readers;
  private final RetainedMessageSender retainedSender;
  private final RetainedMessageCleaner retainedCleaner;

  /** The reason why no session can begin; null once the stored state has been read. */
  private @Nullable String notReadyReason;

  private long tickNanos;
  private long checkpointNanos;
  private volatile boolean stopped;

  /** Creates the event loop without running it. */
  SessionEventLoop(SessionContext sessionContext) {
    this.sessionContext = sessionContext;
    this.topicFeedRegistry =
        new TopicFeedRegistry(sessionContext.services().log(), sessionContext.sessionTaskQueue());
    this.sessionDispatcher = new SessionDispatcher(sessionContext);
    this.subscriptions =
        new DeviceSubscriptions(sessionContext, topicFeedRegistry, sessionDispatcher);
    this.sessionLifecycle = new SessionLifecycle(sessionContext, topicFeedRegistry, subscriptions);
    this.retainedSender =
        new RetainedMessageSender(sessionContext, topicFeedRegistry, sessionDispatcher);
    this.retainedCleaner = new RetainedMessageCleaner(sessionContext);
    this.readers = new SessionQueueReaders(sessionContext, topicFeedRegistry, sessionDispatcher);
    this.notReadyReason = sessionContext.settings().maxStoredPerUser() > 0 ? "" : null;
    this.tickNanos = sessionContext.time().nanos();
    this.checkpointNanos = tickNanos;
  }

  void run() {
    try (Registration _ =
        sessionContext
            .services()
            .log()
            .watch(topicFeedRegistry::isSubscribed, topicFeedRegistry::onMessageArrived)) {
      recover();
      while (!stopped) {
        runOnce();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void runOnce() throws InterruptedException {
    boolean busy = readers.isBusy() || !sessionContext.readySessions().woken.isEmpty();
    sessionContext
        .sessionTaskQueue()
        .runPending(busy ? 0 : TimeUnit.NANOSECONDS.toMillis(TICK_NANOS));
    try {
      long now = sessionContext.time().nanos();
      if (now - tickNanos >= TICK_NANOS) {
        tickNanos = now;
        recover();
        sessionLifecycle.expire();
        retainedCleaner.runIfDue();
        sessionContext.readySessions().onTick();
      }
      ReadySessions.drainAttached(sessionContext.readySessions().woken).forEach(this::serve);
      sessionContext.readySessions().flush();
      readers.step();
      write(now);
    } catch (RuntimeException e) {
      LOG.error("An iteration of the device session loop failed; the loop continues", e);
    }
  }

  private void write(long now) {
    if (sessionContext.sessionWriter().isIdle()) {
      sessionLifecycle.writeDue();
      if (now - checkpointNanos >= CHECKPOINT_NANOS) {
        checkpointNanos = now;
        sessionLifecycle.checkpoint();
        readers.retryAndEvict();
      }
      sessionContext.sessionWriter().flush();
    }
  }

  private void recover() {
    if (notReadyReason == null) {
      return;
    }
    try {
      new SessionRecovery(
              sessionContext, sessionLifecycle.sessionRegistry, sessionLifecycle.willPublisher)
          .run();
      notReadyReason = null;
    } catch (RuntimeException e) {
      String reason = "the stored sessions cannot be read: " + e.getMessage();
      if (!reason.equals(notReadyReason)) {
        LOG.warn("No device can connect, because {}; retrying", reason);
      }
      notReadyReason = reason;
    }
  }

  void requireReady() {
    if (notReadyReason != null) {
      throw BrokerFailures.notServing(notReadyReason);
    }
  }

  /**
   * Serves one session, oldest messages first: unacknowledged messages, then retained messages,
   * then those of consumer groups and queues.
   */
  private void serve(ConnectedSession session) {
    try {
      sessionDispatcher.resend(session);
      retainedSender.send(session);
      session.sharedSubscriptions.removeIf(shared -> !shared.pump());
      readers.wake(session);
    } catch (RuntimeException e) {
      session.disconnect(DeviceConnection.DisconnectReason.FAILED, BrokerFailures.of(e).describe());
    }
  }

  /** Persists the session offsets, and completes the future when they are durable. */
  void save(CompletableFuture<Boolean> saved) {
    sessionLifecycle.writeDue();
    sessionLifecycle.checkpoint();
    sessionLifecycle
        .sessionRegistry
        .after(Optional.empty())
        .forEach(entry -> {
          if (entry.getValue() instanceof SessionRegistry.Connected connected) {
            connected.session().sharedSubscriptions.forEach(shared -> shared.close(true));
          }
        });
    sessionContext.sessionWriter().whenDurable(() -> saved.complete(true));
  }

  void stop() {
    stopped = true;
    sessionContext.sessionTaskQueue().execute(() -> {});
  }
}
