package io.escrowmq.light.internal;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits a subscription's prefetch to the number of messages that the listener processes in one
 * second. A larger prefetch would withhold messages from other clients; a smaller one would cost
 * the broker a write for every few messages. Pulls also reserve their expected bytes, because all
 * queues are pulled at once. Thread-safe; the averages are updated without locks, and are therefore
 * approximate.
 */
public final class PrefetchLimiter {

  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The largest number of messages that a broker returns for one pop. */
  private static final int MAX_POP_MESSAGES = 256;

  /**
   * The prefetch limit for pops and small pulls: two full responses, so that one can be processed
   * while the next is fetched.
   */
  private static final int MAX_PREFETCH_MESSAGES = 2 * MAX_POP_MESSAGES;

  /**
   * The maximum number of messages per pull. It exceeds the limit of a pop, because pulled messages
   * have no leases that could expire.
   */
  private static final int MAX_PULL_MESSAGES = 4_096;

  /**
   * The number of pulls that may be prefetched if the listener is fast enough for pulls of more
   * than {@link #MAX_POP_MESSAGES} messages.
   */
  private static final int MAX_PREFETCH_PULLS = 8;

  /** The target duration of a bulk job, which passes a range of messages to one listener thread. */
  private static final long BULK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /**
   * A pull requests more than {@link #MAX_POP_MESSAGES} messages only if one listener thread can
   * process them within this time.
   */
  private static final long PULL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final int MAX_PREFETCH_BYTES = 32 << 20;

  /**
   * Each measured processing time enters the moving average with a weight of 1 divided by this
   * number.
   */
  private static final int SMOOTHING_DIVISOR = 8;

  private final boolean pulls;
  private volatile boolean ordered;
  private final int threads;
  private final int batch;
  private final AtomicInteger messages = new AtomicInteger();
  private final AtomicInteger jobs = new AtomicInteger();

  /** The bytes of the prefetched messages, plus those that pulls in flight have reserved. */
  private final AtomicLong usedBytes = new AtomicLong();

  /** The limit of {@link #usedBytes}, which grows until each thread can have one message. */
  private volatile long maxBytes = MAX_PREFETCH_BYTES;

  /** The average processing time per message; 0 before the first message. */
  private volatile long meanNanos;

  private volatile int meanBytes = 1;

  /**
   * Creates a limiter.
   *
   * @param pulls false for a subscription that uses POP
   * @param batch the listener's maximum batch size
   */
  public PrefetchLimiter(boolean pulls, boolean ordered, int threads, int batch) {
    this.pulls = pulls;
    this.ordered = ordered;
    this.threads = threads;
    this.batch = batch;
  }

  public void setOrdered(boolean inOrder) {
    ordered = inOrder;
  }

  /** Returns the number of messages to fetch next, or 0 for none. */
  public int demand() {
    long mean = meanNanos;
    long perThread = mean == 0 ? 0 : SECOND_NANOS / mean;
    int maxFetch = maxFetch(mean);
    int maxHeld =
        maxFetch == MAX_POP_MESSAGES ? MAX_PREFETCH_MESSAGES : MAX_PREFETCH_PULLS * maxFetch;
    int fittingBytes = MAX_PREFETCH_BYTES / meanBytes;
    long fitting = Math.min(maxHeld, fittingBytes);
    int perCall = Math.max(1, Math.min(batch, fittingBytes / threads));
    if (ordered) { // one thread processes all messages fetched from a queue
      long one = Math.max(perCall, Math.min(perThread, fitting));
      return jobs.get() < threads ? (int) Math.min(one, maxFetch) : 0;
    }
    int busy = threads * perCall;
    int target = (int) Math.max(busy, Math.min(perThread * threads, fitting));
    int held = messages.get();
    return held > Math.max(busy - perCall, target / 2) ? 0 : Math.min(target - held, maxFetch);
  }

  private int maxFetch(long mean) {
    return pulls && mean > 0
        ? (int) Math.max(MAX_POP_MESSAGES, Math.min(MAX_PULL_MESSAGES, PULL_NANOS / mean))
        : MAX_POP_MESSAGES;
  }

  /** Returns the number of messages that the listener processes in a millisecond; 0 if unknown. */
  public int bulkSize() {
    long mean = meanNanos;
    return mean == 0 ? 0 : (int) (BULK_NANOS / mean);
  }

  /** Reserves memory for a response, unless the response would exceed the limit. */
  public boolean tryReserve(int bytes) {
    long before = usedBytes.getAndUpdate(used -> fits(used, bytes) ? used + bytes : used);
    return fits(before, bytes);
  }

  private boolean fits(long used, int bytes) {
    return used == 0 || used + bytes <= maxBytes;
  }

  public void release(int reservedBytes) {
    usedBytes.addAndGet(-reservedBytes);
  }

  /**
   * Whether a response may be kept. One response that outgrows its reservation may pass the limit.
   */
  public boolean accepts(int bytes, int reservedBytes) {
    return bytes <= reservedBytes || usedBytes.get() - reservedBytes <= maxBytes;
  }

  public void onFetched(int count, int bytes) {
    int each = Math.max(1, bytes / count);
    meanBytes = each;
    maxBytes = Math.max(maxBytes, (long) threads * each);
  }

  /** Records that a job was submitted to the thread pool. */
  public void onQueued(int count, int bytesEach) {
    usedBytes.addAndGet((long) count * bytesEach);
    messages.addAndGet(count);
    jobs.incrementAndGet();
  }

  /**
   * Records that a job has finished or is backing off. A job that is backing off does not count as
   * prefetched, so that one failing message does not stop the fetching from other queues.
   */
  public void onDequeued(int count, int bytesEach) {
    usedBytes.addAndGet((long) -count * bytesEach);
    messages.addAndGet(-count);
    jobs.decrementAndGet();
  }

  /**
   * Adds the messages of bulk jobs to the number of prefetched messages. A negative count removes
   * them.
   */
  public void onBulkChanged(int count, int bytesEach) {
    usedBytes.addAndGet((long) count * bytesEach);
    messages.addAndGet(count);
  }

  public void onHandled(int count, long nanos) {
    long mean = meanNanos;
    long each = Math.max(1, nanos / count);
    meanNanos = mean == 0 ? each : mean + (each - mean) / SMOOTHING_DIVISOR;
  }
}
