package io.escrowmq.server.rest.guard;

import io.escrowmq.spi.protocol.access.ForeignText;
import io.escrowmq.spi.protocol.http.BasicLogin;
import io.escrowmq.spi.protocol.http.LoginPace;
import io.escrowmq.spi.storage.TimeSource;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import jakarta.servlet.http.HttpServletRequest;
import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Tracks logins at the REST API. Failed logins are counted, logged at most once a minute, and
 * throttled. Thread-safe.
 */
@Component
final class LoginAttemptTracker {

  private static final Logger log = LoggerFactory.getLogger(LoginAttemptTracker.class);
  private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final TimeSource time;
  private final LoginPace throttle;
  private final LongAdder refused = new LongAdder();
  private final LongAdder delayed = new LongAdder();
  private long loggedAtNanos;
  private long notLogged;

  LoginAttemptTracker(PrometheusRegistry registry, TimeSource time) {
    this.time = time;
    this.throttle = new LoginPace(time);
    this.loggedAtNanos = time.nanos() - LOG_INTERVAL_NANOS;
    registry.register(
        counter(
            "escrowmq_rest_logins_refused",
            "Logins with a wrong name or secret, or with an invalid token.",
            refused));
    registry.register(
        counter(
            "escrowmq_rest_logins_delayed",
            "Logins that were throttled after too many failed attempts.",
            delayed));
  }

  private static Collector counter(String name, String help, LongAdder count) {
    return () ->
        CounterSnapshot.builder()
            .name(name)
            .help(help)
            .dataPoint(CounterDataPointSnapshot.builder().value((double) count.sum()).build())
            .build();
  }

  /**
   * Returns how long the caller must wait before the next attempt, or zero. A caller with the
   * correct secret must also wait, because an immediate response would reveal that a guess was
   * right.
   */
  Duration retryDelay(HttpServletRequest request, BasicLogin login) {
    String user = login.name();
    Duration pause = user.isEmpty() ? Duration.ZERO : throttle.pause(address(request), user);
    if (pause.isPositive()) {
      delayed.increment();
    }
    return pause;
  }

  /** Records the result of an attempt. A request without a user name is not an attempt. */
  void recordAttempt(HttpServletRequest request, BasicLogin login, boolean accepted) {
    String user = login.name();
    if (user.isEmpty()) {
      return;
    }
    if (accepted) {
      throttle.accepted(address(request), user);
    } else {
      throttle.refused(address(request), user);
      refused.increment();
      logFailure(user, request.getRemoteAddr());
    }
  }

  /** Counts an invalid bearer token. Tokens are not throttled, because they cannot be guessed. */
  void recordInvalidToken() {
    refused.increment();
  }

  private synchronized void logFailure(String user, String from) {
    long now = time.nanos();
    if (now - loggedAtNanos < LOG_INTERVAL_NANOS) {
      notLogged++;
      return;
    }
    log.warn(
        "Login to the REST API rejected: user '{}' from {} is unknown or sent a wrong"
            + " secret{}",
        ForeignText.inOneLine(user.substring(0, Math.min(user.length(), 64))),
        from,
        notLogged == 0 ? "" : "; " + notLogged + " more since the last such warning");
    loggedAtNanos = now;
    notLogged = 0;
  }

  private static InetAddress address(HttpServletRequest request) {
    return InetAddress.ofLiteral(request.getRemoteAddr());
  }
}
