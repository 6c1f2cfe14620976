package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.DelayLevels;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Progress;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.Selection;
import io.escrowmq.light.internal.StoredMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pulls the messages of one queue while the queue is assigned to this member, one request at a time and without a dedicated thread. Thread-safe and non-blocking.
 */
final class QueueReader {

  private static final Logger log = LoggerFactory.getLogger(QueueReader.class);

  private static final int FEWEST_AT_ONCE = 32;

  /**
   * The maximum number of offsets by which the reader runs ahead of the oldest unfinished message.
   */
  private static final int MOST_SPAN = 4_096;

  private static final long FAILURE_PAUSE_MS = 1_000;
  private static final long VAIN_PAUSE_MS = 10;
  private static final long LOCKED_PAUSE_MS = 200;

  /**
   * The broker makes the next owner wait up to 2 s for this owner's final offset.
   */
  private static final long HANDOVER_MS = 1_500;

  private final Session session;
  private final Workers workers;
  private final Claim claim;
  private final Consumer<QueueReader> rest;
  private final Progress progress = new Progress();

  /**
   * True while this reader has too many unfinished messages to pull again.
   */
  private final AtomicBoolean full = new AtomicBoolean();

  private final AtomicBoolean ending = new AtomicBoolean();
  private final CompletableFuture<Long> ended = new CompletableFuture<>();
  private volatile @Nullable ClientException trouble;

  /**
   * Creates a reader without starting it.
   * @param rest arranges for {@link #pull} to be called when the workers have capacity
   */
  QueueReader(Session session, Workers workers, Claim claim, Consumer<QueueReader> rest) {
    this.session = session;
    this.workers = workers;
    this.claim = claim;
    this.rest = rest;
  }

  QueueName queue() {
    return claim.queue();
  }

  /**
   * Starts at the group's committed offset or, for a broadcast, at the given position.
   */
  void start(Claim.Place place) {
    if (!progress.isClosed()) {
      then(
          claim.take(place),
          offset -> {
            if (offset == Group.NO_OFFSET) { // the previous owner still holds the lock
              session.later(LOCKED_PAUSE_MS, () -> start(place));
            } else if (progress.fetched(List.of(), offset)) {
              next();
            }
          },
          () -> start(place));
    }
  }

  boolean hasStarted() {
    return progress.next() != Group.NO_OFFSET;
  }

  private void next() {
    full.set(true);
    goOn();
  }

  /**
   * With ordered consumption, one thread processes all fetched messages, so the next pull must wait until that thread has finished.
   */
  private void goOn() {
    if (full.get()
        && progress.span() <= (isOrdered() ? 0 : MOST_SPAN)
        && full.compareAndSet(true, false)) {
      if (workers.wanted() > 0) {
        pull();
      } else {
        rest.accept(this);
      }
    }
  }

  void pull() {
    if (!progress.isClosed()) {
      int count = Math.max(Math.max(FEWEST_AT_ONCE, workers.batch()), workers.wanted());
      then(
          claim.pull(progress, count).thenApply(this::took), pauseMs -> later(pauseMs), this::next);
    }
  }

  private void later(long pauseMs) {
    if (pauseMs == 0) {
      next();
    } else {
      session.later(pauseMs, this::next);
    }
  }

  /**
   * Passes the pulled messages to the workers and returns the delay before the next pull, in milliseconds.
   */
  private long took(Frame answer) {
    long end = answer.number("nextBeginOffset");
    if (answer.code() == Codes.OFFSET_MOVED && end < progress.next()) {
      log.warn("{} goes back to offset {}, where {} ends", workers, end, queue());
      moveTo(Math.min(end, progress.done()));
      return 0;
    }
    Selection selection = workers.listening().group().selection(queue().topic());
    List<StoredMessage> messages =
        answer.code() == Codes.SUCCESS ? StoredMessage.allOf(answer.body()) : new ArrayList<>();
    messages.removeIf(message -> !selection.takes(message));
    if (progress.fetched(messages, end) && !messages.isEmpty()) {
      List<Held> held = new ArrayList<>(messages.size());
      messages.forEach(message -> held.add(new Pulled(message)));
      workers.take(held, answer.body().remaining());
    }
    return answer.code() == Codes.NOT_FOUND ? VAIN_PAUSE_MS : 0;
  }

  private <T> void then(CompletableFuture<T> request, Consumer<T> next, Runnable again) {
    Futures.then(
        request,
        (value, failure) -> {
          if (failure != null && trouble == null && !progress.isClosed()) {
            log.warn("{}; retrying every second", failure.getMessage());
          }
          trouble = failure;
          if (value == null) {
            session.later(FAILURE_PAUSE_MS, again);
          } else {
            next.accept(value);
          }
        });
  }

  Optional<ClientException> trouble() {
    return Optional.ofNullable(progress.isClosed() ? null : trouble);
  }

  /**
   * Renews the lock and commits the offset when due. Called on the timer thread.
   */
  void care(long nowNanos) {
    if (hasStarted() && !ending.get()) {
      claim.renewIfDue(nowNanos);
      if (!claim.isSafe()) {
        close();
      } else if (!progress.isClosed()) { // once closed, the broker would take a commit for the final one
        claim.commitIfDue(progress.done(), nowNanos);
      }
    }
  }

  /**
   * Starts no further messages. The reader ends when the listeners have finished their current messages.
   */
  void close() {
    progress.close();
    endIfQuiet();
  }

  /**
   * Closes the reader because the queue was reassigned. Unless consumption is ordered, the wait for listeners is bounded.
   */
  void handOver() {
    if (progress.close() && !isOrdered()) {
      session.later(HANDOVER_MS, this::end);
    }
    endIfQuiet();
  }

  /**
   * Ends the reader, so that the queue's next reader starts at this offset.
   */
  void moveTo(long offset) {
    progress.moveTo(offset);
    if (isOrdered()) {
      endIfQuiet();
    } else {
      end();
    }
  }

  private void endIfQuiet() {
    if (progress.isClosed() && progress.isQuiet()) {
      end();
    }
  }

  /**
   * Ends the reader without waiting for listeners.
   */
  void end() {
    progress.close();
    if (ending.compareAndSet(false, true)) {
      long done = progress.done();
      Futures.then(claim.giveUp(done, progress.isQuiet()), (told, failure) -> ended.complete(done));
    }
  }

  /**
   * Returns a future that completes with the final offset when the reader has ended.
   */
  CompletableFuture<Long> ended() {
    return ended;
  }

  private boolean isOrdered() {
    return workers.listening().isOrdered();
  }

  /**
   * A message pulled from this queue. Only offsets and failed messages are reported to the broker.
   */
  private final class Pulled implements Held {
    private final StoredMessage message;
    private boolean begun;

    Pulled(StoredMessage message) {
      this.message = message;
    }

    @Override
    public StoredMessage message() {
      return message;
    }

    @Override
    public Link broker() {
      return claim.broker();
    }

    @Override
    public boolean isValid() {
      return claim.isSafe() && !progress.isClosed();
    }

    @Override
    public boolean begin() {
      if (begun) {
        return isValid();
      }
      begun = claim.isSafe() && progress.begin();
      return begun;
    }

    @Override
    public void acknowledge() {
      progress.finish(message.offset());
      endIfQuiet();
      workers.unsettled().decrementAndGet();
      goOn();
    }

    /**
     * The committed offset cannot advance past a dropped message, so the reader is closed.
     */
    @Override
    public void drop() {
      if (begun) {
        progress.abort();
      }
      close();
      workers.unsettled().decrementAndGet();
    }

    @Override
    public boolean retryLater(int attempt, Optional<Duration> pause) {
      boolean taken =
          workers.sendBack(this, pause.map(DelayLevels::of).orElse(DelayLevels.USUAL), attempt);
      if (taken) {
        acknowledge();
      }
      return taken;
    }
  }
}
