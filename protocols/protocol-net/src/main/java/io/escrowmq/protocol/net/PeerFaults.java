package io.escrowmq.protocol.net;

import java.net.SocketAddress;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Logs connections that are closed and requests that are rejected through the fault of a peer. Any peer can cause such lines, so they are rate-limited: the first fault of a kind is logged immediately, and further faults within a period are summarized at its end. Thread-safe.
 */
public final class PeerFaults {
  /**
   * The period for which further faults of a kind are collected.
   */
  public static final Duration PERIOD = Duration.ofMinutes(1);

  /**
   * The kinds of faults, which are rate-limited separately.
   */
  public enum Kind {
    MALFORMED("Connection", "closed", "malformed input"),
    TLS("Connection", "closed", "TLS"),
    LIMIT("Connection", "closed", "the connection limits"),
    ACCESS("Request", "refused", "missing permissions");

    private final String thing;
    private final String fate;
    private final String reason;

    Kind(String thing, String fate, String reason) {
      this.thing = thing;
      this.fate = fate;
      this.reason = reason;
    }
  }

  private final Consumer<String> log;
  private final Consumer<Runnable> atPeriodEnd;
  private final Map<Kind, Following> collected = new EnumMap<>(Kind.class);

  /**
   * The faults that followed the first of a period.
   */
  private record Following(long count, String last) {}

  /**
   * Creates an empty log.
   * @param log receives each line
   * @param atPeriodEnd runs a task one {@link #PERIOD} later
   */
  public PeerFaults(Consumer<String> log, Consumer<Runnable> atPeriodEnd) {
    this.log = log;
    this.atPeriodEnd = atPeriodEnd;
  }

  /**
   * Reports a closed connection or a rejected request.
   */
  public void report(Kind kind, @Nullable SocketAddress peer, @Nullable String why) {
    String what = "from " + peer + " " + kind.fate + ": " + why;
    synchronized (this) {
      Following following = collected.get(kind);
      if (following != null) {
        collected.put(kind, new Following(following.count() + 1, what));
        return;
      }
      collected.put(kind, new Following(0, what));
    }
    log.accept(kind.thing + " " + what);
    atPeriodEnd.accept(() -> summarize(kind));
  }

  private void summarize(Kind kind) {
    Following following;
    synchronized (this) {
      following = collected.remove(kind);
    }
    if (following != null && following.count() > 0) {
      log.accept(
          "%s more %ss %s in the last %s s because of %s; the last %s"
              .formatted(
                  following.count(),
                  kind.thing.toLowerCase(Locale.ROOT),
                  kind.fate,
                  PERIOD.toSeconds(),
                  kind.reason,
                  following.last()));
    }
  }
}
