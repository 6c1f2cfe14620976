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
 * Limits the memory of unsent responses across all connections. Each connection has its own limit, but there may be thousands of connections. When the total is too large, connections are closed: stalled ones first, and the largest backlog first. {@link #look} is for one thread at a time.
 */
public final class UnsentAnswers {
  /**
   * The interval between checks. A connection whose backlog does not shrink in this interval counts as stalled.
   */
  public static final Duration ROUND = Duration.ofSeconds(1);

  private final Iterable<Channel> connections;
  private final ToLongFunction<Channel> unsent;
  private final Bound bound;
  private final Runnable closed;
  private final PeerFaults faults;
  private Map<Channel, Long> before = Map.of();
  private volatile long held;

  /**
   * The memory limit.
   * @param most the bytes for all connections together
   * @param source how an operator changes the limit, for example the name of a setting
   */
  public record Bound(long most, String source) {}

  /**
   * A connection with unsent responses.
   */
  private record Debt(Channel channel, long bytes, boolean stalled) {}

  /**
   * Creates the limiter.
   * @param unsent returns the bytes that a connection's client has not read yet
   * @param closed called for each connection that is closed
   */
  public UnsentAnswers(
      Iterable<Channel> connections,
      ToLongFunction<Channel> unsent,
      Bound bound,
      Runnable closed,
      PeerFaults faults) {
    this.connections = connections;
    this.unsent = unsent;
    this.bound = bound;
    this.closed = closed;
    this.faults = faults;
  }

  /**
   * Returns the total unsent bytes at the last check.
   */
  public long heldBytes() {
    return held;
  }

  /**
   * Sums the unsent bytes, and closes connections until the total is within the limit.
   */
  public void look() {
    Map<Channel, Long> now = new HashMap<>();
    List<Debt> debts = new ArrayList<>();
    long sum = 0;
    for (Channel channel : connections) {
      long bytes = unsent.applyAsLong(channel);
      if (bytes > 0) {
        now.put(channel, bytes);
        long earlier = before.getOrDefault(channel, Long.MAX_VALUE);
        debts.add(new Debt(channel, bytes, bytes >= earlier));
        sum += bytes;
      }
    }
    before = now;
    if (sum > bound.most()) {
      debts.sort(Comparator.comparing(Debt::stalled).thenComparingLong(Debt::bytes).reversed());
      for (Debt debt : debts) {
        if (sum <= bound.most()) {
          break;
        }
        close(debt);
        sum -= debt.bytes();
      }
    }
    held = sum;
  }

  private void close(Debt debt) {
    closed.run();
    faults.report(
        PeerFaults.Kind.LIMIT,
        debt.channel().remoteAddress(),
        ("it has not read %s bytes of responses, and the unsent responses of all connections" + " exceed %s bytes (%s)")
            .formatted(debt.bytes(), bound.most(), bound.source()));
    var _ = debt.channel().close();
  }
}
