package io.escrowmq.server.login;

import io.escrowmq.server.overview.LoginOutages;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.access.ForeignText;
import io.escrowmq.spi.storage.TimeSource;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Counts the failed calls to an LDAP directory or an OpenID provider, and logs them at most once a
 * minute. Thread-safe.
 */
final class ProviderMonitor {

  private static final Logger log = LoggerFactory.getLogger(ProviderMonitor.class);
  private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final String provider;
  private final TimeSource time;
  private final Set<String> failedUrls = new HashSet<>();
  private long failures;
  private long loggedAtNanos;
  private boolean warned;
  private LoginOutages.@Nullable Outage outage;

  private ProviderMonitor(String provider, TimeSource time) {
    this.provider = provider;
    this.time = time;
    this.loggedAtNanos = time.nanos() - LOG_INTERVAL_NANOS;
  }

  static ProviderMonitor ofLdap(PrometheusRegistry metrics, TimeSource time) {
    return new ProviderMonitor("LDAP directory", time).counted(metrics, "ldap");
  }

  static ProviderMonitor ofOidc(PrometheusRegistry metrics, TimeSource time) {
    return new ProviderMonitor("OpenID provider", time).counted(metrics, "oidc");
  }

  private ProviderMonitor counted(PrometheusRegistry metrics, String kind) {
    Collector counter =
        () ->
            CounterSnapshot.builder()
                .name("escrowmq_rest_" + kind + "_failures")
                .help("Calls to the " + provider + " that failed, not counting refused logins.")
                .dataPoint(CounterDataPointSnapshot.builder().value((double) failures()).build())
                .build();
    metrics.register(counter);
    return this;
  }

  private synchronized long failures() {
    return failures;
  }

  /**
   * Records a failure, and returns the error for the client. Only the log has the cause, because
   * the client is not authenticated.
   *
   * @param step the failed step and the settings to check
   */
  ApiException failed(String step, Exception cause) {
    record(step, cause);
    return ApiException.unavailable(
        "LOGIN_PROVIDER_DOWN",
        "The login cannot be checked: the " + provider + " is down or is not set up correctly",
        "Try again later, or log in as a local user. The server's log has the cause.");
  }

  /** Counts a failed call that is repeated on another server, and so is not an outage. */
  synchronized void failedOver(String url, Exception cause) {
    failures++;
    String why = NestedExceptionUtils.getMostSpecificCause(cause).toString();
    if (failedUrls.add(url)) {
      log.warn("{} fails, so logins try the next server: {}", url, ForeignText.inOneLine(why));
    }
  }

  /** Lets the next failure of a server be logged again. */
  synchronized void responded(String url) {
    failedUrls.remove(url);
  }

  synchronized void record(String step, Exception cause) {
    failures++;
    outage =
        new LoginOutages.Outage(provider, outage == null ? time.nowMs() : outage.sinceMs(), step);
    long now = time.nanos();
    if (now - loggedAtNanos >= LOG_INTERVAL_NANOS) {
      String why = NestedExceptionUtils.getMostSpecificCause(cause).toString();
      log.warn("Logins at the {} fail. {}: {}", provider, step, ForeignText.inOneLine(why));
      loggedAtNanos = now;
      warned = true;
    }
  }

  synchronized Optional<LoginOutages.Outage> outage() {
    return Optional.ofNullable(outage);
  }

  synchronized void succeeded() {
    outage = null;
    if (warned) {
      log.info("The {} responds again", provider);
      warned = false;
    }
  }
}
