package io.escrowmq.spi.storage;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Determines the age of stored data from the time observed to pass while the store was open. The
 * wall clock alone never ages data, because it may be wrong at any start.
 *
 * <p>Elapsed time is measured with the monotonic clock and persisted in the store, so it survives
 * restarts and changes of server. The clock stores time marks, each of which pairs an elapsed time
 * with the store time (the timestamp given to writes) at that moment; all data with an earlier
 * timestamp existed by then. Between two marks, timestamps are trusted only if the monotonic clock
 * and the wall clock agree on the length of the interval. Time during which the store was closed
 * does not count. Thread-safe; blocks for reads and writes of the store.
 */
public final class RetentionClock {

  /** The table in which the clock is persisted. */
  public static final String TABLE = "retention-clock";

  private static final Logger LOG = LoggerFactory.getLogger(RetentionClock.class);
  private static final Bytes SEEN = Bytes.utf8("seen");

  /**
   * How much the monotonic clock and the wall clock may disagree about an interval, because of
   * drift or a restart.
   */
  private static final long TOLERANCE_MS = 10_000;

  private static final Duration SKEW_WARNING_THRESHOLD = Duration.ofMinutes(10);
  private static final int MAX_MARKS = 256;
  private static final long VERSION_NOT_LOADED = -1;

  private final TimeSource time;
  private final Tables tables;
  private final Function<WriteBatch, CompletionStage<WriteReceipt>> writer;
  private final long openedMs;
  private volatile long reachedMs;
  private List<TimeMark> marks;
  private long seenMs;
  private long seenAtNanos;
  private long version = VERSION_NOT_LOADED;

  /** True until the time since this instance was created has been added to the persisted value. */
  private boolean startupTimeUnrecorded = true;

  /** Whether this instance has written the last time mark, and has been counting since then. */
  private boolean counting;

  /**
   * A pair of elapsed time and store time.
   *
   * @param seenMs the observed elapsed time
   * @param storeMs a lower bound for the store time of later writes
   */
  private record TimeMark(long seenMs, long storeMs) {

    boolean agreesWith(TimeMark later) {
      long difference = later.storeMs - storeMs - (later.seenMs - seenMs);
      return Math.abs(difference) <= TOLERANCE_MS;
    }
  }

  /**
   * Creates the clock of a newly opened store.
   *
   * @param storeMs the store time of the last write; 0 if there was none
   * @param writer writes to the store, like {@link Storage#write}
   */
  public RetentionClock(
      TimeSource time,
      long storeMs,
      Tables tables,
      Function<WriteBatch, CompletionStage<WriteReceipt>> writer) {
    this.time = time;
    this.tables = tables;
    this.writer = writer;
    this.openedMs = storeMs > 0 ? storeMs : time.nowMs();
    this.reachedMs = openedMs;
    this.marks = List.of(new TimeMark(0, openedMs));
    this.seenAtNanos = time.nanos();
  }

  /**
   * Persists the elapsed time. Must be called before each retention run. If the store rejects the
   * write, the elapsed time is lost only if the store closes before the next call.
   */
  public synchronized void persist() {
    read();
    TimeMark now = now();
    TimeMark last = marks.getLast();
    if (version != VERSION_NOT_LOADED && now.seenMs == last.seenMs && now.storeMs == last.storeMs) {
      return;
    }
    try {
      WriteReceipt receipt =
          writer
              .apply(WriteBatch.of(new Mutation.Put(TABLE, SEEN, encode(now.seenMs))))
              .toCompletableFuture()
              .join();
      startupTimeUnrecorded = false;
      logIfAhead(new TimeMark(now.seenMs, receipt.storeTimeMs()));
      counting = true;
      version = tables.get(TABLE, SEEN).map(TableRow::version).orElse(VERSION_NOT_LOADED);
      add(new TimeMark(now.seenMs, receipt.storeTimeMs()));
    } catch (CompletionException | StorageException e) {
      LOG.debug("could not persist the retention clock; will retry later", e);
    }
  }

  /**
   * Prepends this clock's row to a command's changes if the store has no such row. Otherwise the
   * next opening would count the whole time before the command's write as the age of the data.
   */
  public synchronized List<Mutation> preservingAges(List<Mutation> changes) {
    List<Mutation> all = new ArrayList<>(changes);
    if (!all.isEmpty() && tables.get(TABLE, SEEN).isEmpty()) {
      all.addFirst(new Mutation.Put(TABLE, SEEN, encode(seenMs)));
    }
    return all;
  }

  private void logIfAhead(TimeMark now) {
    TimeMark last = marks.getLast();
    Duration unseen = Duration.ofMillis(now.storeMs - last.storeMs - (now.seenMs - last.seenMs));
    if (unseen.compareTo(SKEW_WARNING_THRESHOLD) > 0) {
      // Every start after a longer stop finds such a difference.
      LOG.atLevel(counting ? Level.WARN : Level.INFO)
          .log(
              "the system clock is {} ahead of the elapsed time measured by this store. This is"
                  + " normal after a stop of that length; otherwise correct the clock. No messages are"
                  + " deleted early: retention is extended by that amount",
              unseen.truncatedTo(ChronoUnit.MINUTES));
    }
  }

  /**
   * Stops counting because another server owns the store. The time until the next call of another
   * method is not counted.
   */
  public synchronized void pause() {
    seenAtNanos = time.nanos();
    startupTimeUnrecorded = false;
    counting = false;
    version = VERSION_NOT_LOADED;
  }

  /**
   * Returns a store time, in milliseconds since the epoch, such that everything written before it
   * has at least the given age.
   */
  public synchronized long storedBefore(Duration age) {
    read();
    TimeMark now = now();
    long wantedMs = now.seenMs - age.toMillis();
    TimeMark before = marks.getFirst();
    if (wantedMs < before.seenMs) {
      // The cutoff precedes the first time mark, so extrapolate from that mark's store time.
      return before.storeMs - (before.seenMs - wantedMs);
    }
    TimeMark after = now;
    for (TimeMark mark : marks) {
      if (mark.seenMs > wantedMs) {
        after = mark;
        break;
      }
      before = mark;
    }
    return before.agreesWith(after)
        ? Math.min(after.storeMs, before.storeMs + wantedMs - before.seenMs)
        : before.storeMs;
  }

  /**
   * Returns the time, in milliseconds, for which the store has been open since its creation. The
   * time that an earlier server ran after its last call of {@link #persist} is not included.
   */
  public synchronized long observedMs() {
    read();
    return now().seenMs;
  }

  /** Returns a lower bound for the store time of new writes. Never blocks. */
  public long reachedMs() {
    return reachedMs;
  }

  /**
   * Returns the current elapsed time and an estimate of the current store time, without writing to
   * the store.
   */
  private TimeMark now() {
    long passedMs = TimeUnit.NANOSECONDS.toMillis(time.nanos() - seenAtNanos);
    return new TimeMark(seenMs + passedMs, Math.max(marks.getLast().storeMs, time.nowMs()));
  }

  /** Loads the state persisted by another server, or by this server before the store was closed. */
  private void read() {
    Optional<TableRow> row = tables.get(TABLE, SEEN);
    if (row.isEmpty() || row.get().version() == version) {
      return;
    }
    if (!startupTimeUnrecorded) {
      // Restart the local measurement, because the loaded value already includes the time that
      // another server has counted.
      seenAtNanos = time.nanos();
    }
    startupTimeUnrecorded = false;
    version = row.get().version();
    ByteBuffer value = ByteBuffer.wrap(row.get().value().toArray());
    seenMs = value.getLong();
    marks = new ArrayList<>();
    while (value.hasRemaining()) {
      marks.add(new TimeMark(value.getLong(), value.getLong()));
    }
    add(new TimeMark(seenMs, Math.max(openedMs, marks.getLast().storeMs)));
  }

  private Bytes encode(long untilMs) {
    ByteBuffer value = ByteBuffer.allocate(Long.BYTES * (1 + 2 * marks.size())).putLong(untilMs);
    marks.forEach(mark -> value.putLong(mark.seenMs).putLong(mark.storeMs));
    return Bytes.wrap(value.array());
  }

  private void add(TimeMark mark) {
    List<TimeMark> kept = new ArrayList<>(marks);
    // If the wall clock was set back, drop the marks whose store time is later than that of the new
    // mark.
    kept.removeIf(earlier -> earlier.storeMs > mark.storeMs);
    while (kept.size() > 1 && isRedundant(kept.get(kept.size() - 2), kept.getLast(), mark)) {
      kept.removeLast();
    }
    kept.add(mark);
    if (kept.size() > MAX_MARKS) {
      // Drop every second mark of the older half. Data between the remaining marks may then count
      // as younger than it is.
      for (int i = MAX_MARKS / 2; i > 0; i -= 2) {
        kept.remove(i);
      }
    }
    marks = kept;
    reachedMs = mark.storeMs;
  }

  /** Whether the middle mark adds no information to the other two. */
  private static boolean isRedundant(TimeMark first, TimeMark middle, TimeMark last) {
    boolean unchanged = first.storeMs == last.storeMs;
    return unchanged
        || first.agreesWith(middle) && middle.agreesWith(last) && first.agreesWith(last);
  }
}
