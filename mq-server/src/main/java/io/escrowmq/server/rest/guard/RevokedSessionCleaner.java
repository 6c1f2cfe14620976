package io.escrowmq.server.rest.guard;

import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.sessions.LoginSessionStore;
import io.escrowmq.server.settings.EscrowSettings;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Ends the sessions of a user that was disabled through another server or protocol. An idle session
 * would otherwise be valid again when the user is enabled.
 */
@Component
final class RevokedSessionCleaner implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RevokedSessionCleaner.class);
  private static final long INTERVAL_MS = 500;

  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("sessions").factory());

  RevokedSessionCleaner(
      NodeLifecycle lifecycle, LoginSessionStore sessions, EscrowSettings settings) {
    if (settings.security().enabled()) {
      var _ =
          timer.scheduleWithFixedDelay(
              () -> clean(lifecycle, sessions), INTERVAL_MS, INTERVAL_MS, TimeUnit.MILLISECONDS);
    }
  }

  private static void clean(NodeLifecycle lifecycle, LoginSessionStore sessions) {
    try {
      lifecycle.node().ifPresent(it -> sessions.endRevoked(it.services().authority()));
    } catch (RuntimeException e) {
      log.debug("cannot check the users of idle sessions; each request still does", e);
    }
  }

  @Override
  public void close() {
    timer.close();
  }
}
