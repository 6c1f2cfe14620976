package io.escrowmq.server.overview;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A bounded buffer of the most recent data points, on which readers can wait for the next point.
 * Thread-safe.
 */
public final class LivePointHistory {

  /** Ten minutes of points, at one point every two seconds. */
  static final int MAX_POINTS = 300;

  private final TimeSource time;
  private final Deque<LivePoint> points = new ArrayDeque<>();
  private long added;
  private boolean closed;

  public LivePointHistory(TimeSource time) {
    this.time = time;
  }

  /**
   * A sequence of points in chronological order.
   *
   * @param until the sequence number of the last point, from which a reader continues
   * @param ended true if no more points will be added
   */
  public record Slice(List<LivePoint> points, long until, boolean ended) {}

  public synchronized Slice all() {
    return new Slice(List.copyOf(points), added, closed);
  }

  /**
   * Waits for points after the given sequence number.
   *
   * @param timeout the timeout, after which the result has no points
   */
  public synchronized Slice after(long number, Duration timeout) throws InterruptedException {
    long endNanos = time.nanos() + timeout.toNanos();
    long leftNanos = timeout.toNanos();
    while (added <= number && !closed && leftNanos > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
      leftNanos = endNanos - time.nanos();
    }
    long missed = Math.min(added - number, points.size());
    return new Slice(points.stream().skip(points.size() - missed).toList(), added, closed);
  }

  synchronized void add(LivePoint point) {
    if (points.size() == MAX_POINTS) {
      points.removeFirst();
    }
    points.addLast(point);
    added++;
    notifyAll();
  }

  /** Ends the history and wakes up all waiting readers. */
  synchronized void close() {
    closed = true;
    notifyAll();
  }
}
