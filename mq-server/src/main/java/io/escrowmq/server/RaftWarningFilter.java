package io.escrowmq.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Rate-limits the warnings of SOFAJRaft, the Raft library. The warnings are useful, because they
 * name the cause when a Raft member stalls. But the library repeats them several times a second,
 * for example while a member is down, so each message format is logged at most once in ten minutes.
 * Warnings that duplicate the storage engine's own log lines are dropped.
 */
final class RaftWarningFilter extends TurboFilter
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {

  private static final String LIBRARY = "com.alipay.";
  private static final long REPEAT_INTERVAL_NANOS = Duration.ofMinutes(10).toNanos();

  /** The maximum number of message formats that are tracked. The library has a few hundred. */
  private static final int MAX_KINDS = 500;

  /**
   * Warnings that are always dropped: about unreachable members, directories that are still empty,
   * the late messages of every election, and a property that the library sets for itself.
   */
  private static final List<String> SUPPRESSED_PREFIXES =
      List.of(
          "Fail to issue RPC to",
          "Fail to connect",
          "Fail to check replicator connection",
          "Fail to init sending channel",
          "Fail to start replicator",
          "Node {} PreVote to",
          "Node {} RequestVote to",
          "Node {} channel init failed",
          "Channel in TRANSIENT_FAILURE",
          "No data for snapshot reader",
          "Node {} received invalid PreVoteResponse",
          "Node {} received invalid RequestVoteResponse",
          "Node {} received stale RequestVoteResponse",
          "Node {} raise term",
          "Node {} ignore stale AppendEntriesRequest",
          "ThreadId: {} already destroyed",
          "JRaft SET {}");

  private final TimeSource clock;

  /** The time at which each message format was last logged, oldest first. */
  private final Map<String, Long> lastLoggedNanos = new LinkedHashMap<>();

  RaftWarningFilter(TimeSource clock) {
    this.clock = clock;
  }

  /** Installs the filter. Logging has been configured at this point. */
  @Override
  public void initialize(ConfigurableApplicationContext context) {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext logging) {
      logging.getTurboFilterList().removeIf(RaftWarningFilter.class::isInstance);
      logging.addTurboFilter(this);
    }
  }

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] parameters,
      @Nullable Throwable thrown) {
    return format == null
            || !level.isGreaterOrEqual(Level.WARN)
            || !logger.getName().startsWith(LIBRARY)
            || shouldLog(format)
        ? FilterReply.NEUTRAL
        : FilterReply.DENY;
  }

  private synchronized boolean shouldLog(String kind) {
    if (SUPPRESSED_PREFIXES.stream().anyMatch(kind::startsWith)) {
      return false;
    }
    long now = clock.nanos();
    Long last = lastLoggedNanos.get(kind);
    if (last != null && now - last < REPEAT_INTERVAL_NANOS) {
      return false;
    }
    lastLoggedNanos.remove(kind);
    lastLoggedNanos.put(kind, now);
    if (lastLoggedNanos.size() > MAX_KINDS) {
      lastLoggedNanos.remove(lastLoggedNanos.keySet().iterator().next());
    }
    return true;
  }
}
