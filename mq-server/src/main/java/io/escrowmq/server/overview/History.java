package io.escrowmq.server.overview;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A bounded buffer of the most recent data points, on which readers can wait for the next point. Thread-safe.
 */
public final class History {

  /**
   * Ten minutes of points, at one point every two seconds.
   */
  static final int MOST = 300;

  private final TimeSource time = TimeSource.system();
  private final Deque<LivePoint> points = new ArrayDeque<>();
  private long added;
  private boolean closed;

  /**
   * A sequence of points in chronological order.
   * @param until the sequence number of the last point, from which a reader continues
   * @param ended true if no more points will be added
   */
  public record Part(List<LivePoint> points, long until, boolean ended) {}

  public synchronized Part all() {
    return new Part(List.copyOf(points), added, closed);
  }

  /**
   * Waits for points after the given sequence number.
   * @param patience the timeout, after which the result has no points
   */
  public synchronized Part after(long number, Duration patience) throws InterruptedException {
    long endNanos = time.nanos() + patience.toNanos();
    long leftNanos = patience.toNanos();
    while (added <= number && !closed && leftNanos > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
      leftNanos = endNanos - time.nanos();
    }
    long missed = Math.min(added - number, points.size());
    return new Part(points.stream().skip(points.size() - missed).toList(), added, closed);
  }

  synchronized void add(LivePoint point) {
    if (points.size() == MOST) {
      points.removeFirst();
    }
    points.addLast(point);
    added++;
    notifyAll();
  }

  /**
   * Ends the history and wakes up all waiting readers.
   */
  synchronized void close() {
    closed = true;
    notifyAll();
  }
}
