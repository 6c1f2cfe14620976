package io.escrowmq.protocol.net;

import io.netty.channel.Channel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Limits the memory of unsent responses across all connections. Each connection has its own limit,
 * but there may be thousands of connections. When the total is too large, connections are closed:
 * stalled ones first, and the largest backlog first. {@link #check} is for one thread at a time.
 */
public final class UnsentResponseLimiter {
  /**
   * The interval between checks. A connection whose backlog does not shrink in this interval counts
   * as stalled.
   */
  public static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final Iterable<Channel> connections;
  private final ToLongFunction<Channel> unsent;
  private final Limit limit;
  private final Runnable closed;
  private final PeerFaultLog faults;
  private Map<Channel, Long> before = Map.of();
  private volatile long held;

  /**
   * The memory limit.
   *
   * @param maxBytes the bytes for all connections together
   * @param source how an operator changes the limit, for example the name of a setting
   */
  public record Limit(long maxBytes, String source) {}

  /** A connection with unsent responses. */
  private record Backlog(Channel channel, long bytes, boolean stalled) {}

  /**
   * Creates the limiter.
   *
   * @param unsent returns the bytes that a connection's client has not read yet
   * @param closed called for each connection that is closed
   */
  public UnsentResponseLimiter(
      Iterable<Channel> connections,
      ToLongFunction<Channel> unsent,
      Limit limit,
      Runnable closed,
      PeerFaultLog faults) {
    this.connections = connections;
    this.unsent = unsent;
    this.limit = limit;
    this.closed = closed;
    this.faults = faults;
  }

  /** Returns the total unsent bytes at the last check. */
  public long heldBytes() {
    return held;
  }

  /** Sums the unsent bytes, and closes connections until the total is within the limit. */
  public void check() {
    Map<Channel, Long> now = new HashMap<>();
    List<Backlog> backlogs = new ArrayList<>();
    long sum = 0;
    for (Channel channel : connections) {
      long bytes = unsent.applyAsLong(channel);
      if (bytes > 0) {
        now.put(channel, bytes);
        long earlier = before.getOrDefault(channel, Long.MAX_VALUE);
        backlogs.add(new Backlog(channel, bytes, bytes >= earlier));
        sum += bytes;
      }
    }
    before = now;
    if (sum > limit.maxBytes()) {
      backlogs.sort(
          Comparator.comparing(Backlog::stalled).thenComparingLong(Backlog::bytes).reversed());
      for (Backlog backlog : backlogs) {
        if (sum <= limit.maxBytes()) {
          break;
        }
        close(backlog);
        sum -= backlog.bytes();
      }
    }
    held = sum;
  }

  private void close(Backlog backlog) {
    closed.run();
    faults.report(
        PeerFaultLog.Kind.LIMIT,
        backlog.channel().remoteAddress(),
        ("the client has not read %s bytes of responses, and the unsent responses of all"
                + " connections exceed %s bytes (%s)")
            .formatted(backlog.bytes(), limit.maxBytes(), limit.source()));
    var _ = backlog.channel().close();
  }
}
