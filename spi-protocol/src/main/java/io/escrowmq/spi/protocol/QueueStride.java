package io.escrowmq.spi.protocol;

/**
 * Every n-th queue of a topic.
 *
 * @param first the number of the first queue, 0 to {@code step - 1}
 * @param step the distance between queues; 1 for every queue
 */
public record QueueStride(int first, int step) {

  /** Every queue. */
  public static final QueueStride ALL = new QueueStride(0, 1);

  public QueueStride {
    if (step < 1 || first < 0 || first >= step) {
      throw new IllegalArgumentException("invalid queue stride: queue " + first + " of " + step);
    }
  }

  /** Whether the queue belongs to this stride. */
  public boolean has(int queue) {
    return queue % step == first;
  }

  /** Returns how many of a topic's queues belong to this stride. */
  public int of(int queues) {
    return (queues - first + step - 1) / step;
  }

  /** Returns the number of the queue at a zero-based index in this stride. */
  public int queue(int index) {
    return index * step + first;
  }
}
