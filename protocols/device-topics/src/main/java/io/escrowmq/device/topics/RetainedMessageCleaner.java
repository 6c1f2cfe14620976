package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.spi.storage.Message;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes expired retained messages in the background. Confined to the session event loop. */
final class RetainedMessageCleaner {
  private static final Logger LOG = LoggerFactory.getLogger(RetainedMessageCleaner.class);
  private static final long INTERVAL_MS = 60_000;

  private final SessionContext sessionContext;
  private long lastRunMs;
  private boolean running;
  private boolean failing;

  RetainedMessageCleaner(SessionContext sessionContext) {
    this.sessionContext = sessionContext;
    this.lastRunMs = sessionContext.steadyMs();
  }

  /**
   * Starts a cleanup if one is due. Does nothing for a protocol without persistent sessions, whose
   * messages never expire. Never blocks.
   */
  void runIfDue() {
    long nowMs = sessionContext.steadyMs();
    if (running
        || nowMs - lastRunMs < INTERVAL_MS
        || sessionContext.settings().maxStoredPerUser() == 0) {
      return;
    }
    running = true;
    lastRunMs = nowMs;
    var _ =
        CompletableFuture.supplyAsync(
                () -> sessionContext.services().retained().deleteExpired(nowMs, this::remainingMs),
                sessionContext.blocking())
            .whenCompleteAsync(
                (_, failure) -> onFinished(failure), sessionContext.sessionTaskQueue());
  }

  private long remainingMs(Message retained) {
    return sessionContext.messageClock().remainingMs(DeviceMessageCodec.of(retained, ""));
  }

  private void onFinished(@Nullable Throwable failure) {
    if (failure != null && !failing) {
      LOG.warn(
          "Expired retained messages cannot be deleted; retrying: {}",
          BrokerFailures.of(failure).describe());
    }
    failing = failure != null;
    running = false;
  }
}
