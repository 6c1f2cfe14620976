package io.escrowmq.light.internal.receiving;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Pulled messages that one thread passes to a fast listener in consecutive calls, without a lock
 * and without a {@link Delivery} for each. If the listener fails or becomes slow, the range is
 * split: its running call and the rest become deliveries.
 */
public final class MessageRange<M extends Delivery> extends DispatchEntry {

  static final int NO_STRIPE = -1;

  private static final int NOT_STARTED = -1;
  private static final int FINISHED = -2;
  private static final int SPLIT = -3;

  final int stripe;
  private final Pull<M> pull;
  private final int[] indexes;
  private final int start;
  private final int end;
  private final int batchSize;
  private final long firstSequence;

  /** The end of the running call in {@link #indexes}, or one of the constants. */
  private final AtomicInteger claimed = new AtomicInteger(NOT_STARTED);

  private List<M> running = List.of();
  private int finishedCount;

  /** The messages of one pull, by index. */
  public interface Pull<M> {
    int count();

    FetchedBatch batch();

    /** See {@link Delivery#source}. */
    Object source();

    @Nullable OrderScope scope(int index);

    /** Called at most once for each index. */
    M delivery(int index, @Nullable OrderScope scope);

    /** Whether further messages may start. */
    boolean isOpen();

    /** Calls the listener with the messages {@code indexes[from]} to {@code indexes[to - 1]}. */
    void call(int[] indexes, int from, int to) throws Exception;

    /** Records that a message is processed. Takes no lock, and can be repeated. */
    void finish(int index);

    /** Called with the lock when a range has ended. */
    void onRangeEnded();
  }

  /** Creates the range of the messages {@code indexes[start]} to {@code indexes[end - 1]}. */
  MessageRange(
      Pull<M> pull,
      int[] indexes,
      int start,
      int end,
      int batchSize,
      int stripe,
      long firstSequence) {
    this.pull = pull;
    this.indexes = indexes;
    this.start = start;
    this.end = end;
    this.batchSize = batchSize;
    this.stripe = stripe;
    this.firstSequence = firstSequence;
    this.sequence = firstSequence + indexes[start];
  }

  public Pull<M> pull() {
    return pull;
  }

  /** Marks the first call as running. */
  void begin() {
    claimed.set(Math.min(end, start + batchSize));
  }

  /** Calls the listener until the range is finished or split, or a call fails. */
  public void run() throws Exception {
    int from = start;
    while (from < end) {
      int to = Math.min(end, from + batchSize);
      pull.call(indexes, from, to);
      if (!pull.isOpen()
          || !claimed.compareAndSet(to, to == end ? FINISHED : Math.min(end, to + batchSize))) {
        return;
      }
      finish(from, to);
      from = to;
    }
  }

  private void finish(int from, int to) {
    for (int at = from; at < to; at++) {
      pull.finish(indexes[at]);
    }
  }

  boolean isFinished() {
    return claimed.get() == FINISHED;
  }

  public boolean isSplit() {
    return claimed.get() == SPLIT;
  }

  /** Ends the range, once, and returns the messages that have not started. */
  List<M> split() {
    int until = claimed.getAndSet(SPLIT);
    if (until == NOT_STARTED) {
      return deliveries(start, end);
    }
    int from = until == FINISHED ? end : start + (until - start - 1) / batchSize * batchSize;
    int to = until == FINISHED ? end : until;
    finish(Math.max(start, from - batchSize), from); // the listener's thread may not have yet
    finishedCount = from - start;
    running = deliveries(from, to);
    return deliveries(to, end);
  }

  private List<M> deliveries(int from, int to) {
    List<M> all = new ArrayList<>(to - from);
    for (int at = from; at < to; at++) {
      M delivery = pull.delivery(indexes[at], pull.scope(indexes[at]));
      delivery.sequence = firstSequence + indexes[at];
      all.add(delivery);
    }
    return all;
  }

  /** Returns the messages of the call that was running at the split. */
  public List<M> running() {
    return running;
  }

  /** Returns the number of messages that were finished at the split. */
  public int finishedCount() {
    return finishedCount;
  }
}
