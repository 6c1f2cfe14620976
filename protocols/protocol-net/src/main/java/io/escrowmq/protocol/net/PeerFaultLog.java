package io.escrowmq.protocol.net;

import java.net.SocketAddress;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Logs connections that are closed and requests that are rejected through the fault of a peer. Any
 * peer can cause such lines, so they are rate-limited: the first fault of a kind is logged
 * immediately, and further faults within a period are summarized at its end. Thread-safe.
 */
public final class PeerFaultLog {
  /** The period for which further faults of a kind are collected. */
  public static final Duration PERIOD = Duration.ofMinutes(1);

  /** The kinds of faults, which are rate-limited separately. */
  public enum Kind {
    MALFORMED("Connection", "closed", "malformed input"),
    TLS("Connection", "closed", "TLS"),
    LIMIT("Connection", "closed", "the connection limits"),
    LOGIN("Request", "refused", "failed logins"),
    ACCESS("Request", "refused", "missing permissions"),
    REQUEST("Request", "refused", "invalid requests or limits");

    private final String subject;
    private final String outcome;
    private final String reason;

    Kind(String subject, String outcome, String reason) {
      this.subject = subject;
      this.outcome = outcome;
      this.reason = reason;
    }
  }

  private final Consumer<String> log;
  private final Consumer<Runnable> atPeriodEnd;
  private final Map<Kind, Suppressed> collected = new EnumMap<>(Kind.class);

  /**
   * The number of faults that were not logged in the current period, and the description of the
   * last one.
   */
  private record Suppressed(long count, String last) {}

  /**
   * Creates an empty log.
   *
   * @param log receives each line
   * @param atPeriodEnd runs a task one {@link #PERIOD} later
   */
  public PeerFaultLog(Consumer<String> log, Consumer<Runnable> atPeriodEnd) {
    this.log = log;
    this.atPeriodEnd = atPeriodEnd;
  }

  /** Reports a closed connection or a rejected request. */
  public void report(Kind kind, @Nullable SocketAddress peer, @Nullable String reason) {
    String description = "from " + peer + " " + kind.outcome + ": " + reason;
    synchronized (this) {
      Suppressed suppressed = collected.get(kind);
      if (suppressed != null) {
        collected.put(kind, new Suppressed(suppressed.count() + 1, description));
        return;
      }
      collected.put(kind, new Suppressed(0, description));
    }
    log.accept(kind.subject + " " + description);
    atPeriodEnd.accept(() -> summarize(kind));
  }

  private void summarize(Kind kind) {
    Suppressed suppressed;
    synchronized (this) {
      suppressed = collected.remove(kind);
    }
    if (suppressed != null && suppressed.count() > 0) {
      log.accept(
          "%s more %ss %s in the last %s s because of %s; the last %s"
              .formatted(
                  suppressed.count(),
                  kind.subject.toLowerCase(Locale.ROOT),
                  kind.outcome,
                  PERIOD.toSeconds(),
                  kind.reason,
                  suppressed.last()));
    }
  }
}
