package io.escrowmq.light.internal.receiving;

/** The facts that the messages of one response share. Holds no message. Immutable. */
public final class FetchedBatch {

  private final int bytesEach;
  private final long fetchedNanos;

  public FetchedBatch(int count, int bytes, long nowNanos) {
    this.bytesEach = Math.max(1, bytes / Math.max(1, count));
    this.fetchedNanos = nowNanos;
  }

  /** Returns the average memory of a message. */
  public int bytesEach() {
    return bytesEach;
  }

  public long fetchedNanos() {
    return fetchedNanos;
  }
}
