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

  /** The target duration of a range of messages, which one listener thread processes. */
  private static final long BULK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /**
   * A pull requests more than {@link #MAX_POP_MESSAGES} messages only if one listener thread can
   * process them within this time.
   */
  private static final long PULL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final int MIN_PULL_MESSAGES = 32;

  /**
   * The limit on the messages that all readers of a subscription request together. Each reader gets
   * an equal part, but at least 256 messages, because all readers may pull at once.
   */
  private static final int MAX_REQUESTED_MESSAGES = 65_536;

  private static final int MAX_PARKED_MESSAGES = 8_192;

  /** Raises the prefetch limit for many threads, which would otherwise wait for each fetch. */
  private static final int MIN_MESSAGES_PER_THREAD = 32;

  private static final int MAX_PREFETCH_BYTES = 32 << 20;

  /**
   * Each measured processing time enters the moving average with a weight of 1 divided by this
   * number.
   */
  private static final int SMOOTHING_DIVISOR = 8;

  private final boolean pulls;
  private final int threads;
  private final int batch;
  private final AtomicInteger messages = new AtomicInteger();

  /** The messages that wait for a backoff or a slow call, and so are no work for idle threads. */
  private final AtomicInteger parked = new AtomicInteger();

  /** The bytes of the prefetched messages, plus those that pulls in flight have reserved. */
  private final AtomicLong usedBytes = new AtomicLong();

  /** The limit of {@link #usedBytes}, which grows until each thread can have one message. */
  private volatile long maxBytes = MAX_PREFETCH_BYTES;

  /** The average processing time per message; 0 before the first message. */
  private volatile long meanNanos;

  private volatile int meanBytes = 1;

  // For a listener with a rate: the limit of the messages that have not started, and those that
  // have.
  private volatile int maxUnstarted = Integer.MAX_VALUE;
  private volatile int started;

  /**
   * Creates a limiter.
   *
   * @param pulls false for a subscription that uses POP
   * @param batch the listener's maximum batch size
   */
  public PrefetchLimiter(boolean pulls, int threads, int batch) {
    this.pulls = pulls;
    this.threads = threads;
    this.batch = batch;
  }

  /** Limits the prefetched messages beyond those of the running calls. */
  public void limitUnstarted(int most, int running) {
    maxUnstarted = most;
    started = running;
  }

  /** Returns the number of messages that one thread processes in a second; at least one call. */
  public int perSecond() {
    long mean = meanNanos;
    return (int) Math.max(batch, mean == 0 ? 0 : SECOND_NANOS / mean);
  }

  /** Returns the number of leased messages of one key to ask for. */
  public int maxPerKey() {
    return Math.min(perSecond(), MAX_POP_MESSAGES);
  }

  /** Whether neither the number nor the size of the prefetched messages holds up the fetching. */
  public boolean hasRoom() {
    return demand() > 0 && usedBytes.get() <= maxBytes / 2;
  }

  /** Returns the number of messages to fetch next, or 0 for none. */
  public int demand() {
    int waiting = parked.get();
    if (waiting >= MAX_PARKED_MESSAGES || (waiting > 0 && usedBytes.get() >= maxBytes)) {
      return 0;
    }
    long mean = meanNanos;
    long perThread = mean == 0 ? 0 : SECOND_NANOS / mean;
    int maxFetch = maxFetch(mean);
    int maxHeld =
        maxFetch == MAX_POP_MESSAGES ? MAX_PREFETCH_MESSAGES : MAX_PREFETCH_PULLS * maxFetch;
    int fittingBytes = MAX_PREFETCH_BYTES / meanBytes;
    long fitting = Math.min(Math.max(maxHeld, MIN_MESSAGES_PER_THREAD * threads), fittingBytes);
    int perCall = Math.max(1, Math.min(batch, fittingBytes / threads));
    int busy = threads * perCall;
    int target = (int) Math.max(busy, Math.min(perThread * threads, fitting));
    int held = messages.get() - waiting;
    int unstarted = Math.max(0, held - started);
    int most = maxUnstarted;
    return held > Math.max(busy - perCall, target / 2) || unstarted > most / 2
        ? 0
        : Math.min(Math.min(target - held, most - unstarted), maxFetch);
  }

  /**
   * Returns the number of messages for the next pull of one reader.
   *
   * @param serial whether one thread must process all messages of the reader's queue
   */
  public int pullSize(int readers, boolean serial) {
    int share = Math.max(MAX_POP_MESSAGES, MAX_REQUESTED_MESSAGES / Math.max(1, readers));
    int least = Math.min(Math.max(MIN_PULL_MESSAGES, batch), maxUnstarted);
    int count = Math.max(least, Math.min(share, demand()));
    return serial ? Math.min(count, perSecond()) : count;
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

  public void onQueued(int count, int bytesEach) {
    usedBytes.addAndGet((long) count * bytesEach);
    messages.addAndGet(count);
  }

  public void onDequeued(int count, int bytesEach) {
    onQueued(-count, bytesEach);
  }

  /**
   * Changes the number of queued messages that count only with their memory, so that a failing
   * message does not stop the fetching of others.
   */
  public void onParked(int count) {
    parked.addAndGet(count);
  }

  public void onHandled(int count, long nanos) {
    long mean = meanNanos;
    long each = Math.max(1, nanos / count);
    meanNanos = mean == 0 ? each : mean + (each - mean) / SMOOTHING_DIVISOR;
  }
}
