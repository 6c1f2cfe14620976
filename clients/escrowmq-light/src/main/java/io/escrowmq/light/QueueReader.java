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
 * Pulls the messages of one queue for as long as it is this member's, one request after the other
 * and without a thread. Thread-safe; nothing here blocks.
 */
final class QueueReader {

  private static final Logger log = LoggerFactory.getLogger(QueueReader.class);

  private static final int FEWEST_AT_ONCE = 32;

  /** Behind a message that takes long, the queue goes on for so many. */
  private static final int MOST_SPAN = 4_096;

  private static final long FAILURE_PAUSE_MS = 1_000;
  private static final long VAIN_PAUSE_MS = 10;
  private static final long LOCKED_PAUSE_MS = 200;

  /** The broker lets the next owner wait 2 s for the last offset of this one. */
  private static final long HANDOVER_MS = 1_500;

  private final Session session;
  private final Workers workers;
  private final Claim claim;
  private final Consumer<QueueReader> rest;
  private final Progress progress = new Progress();

  /** True while its own messages are too many for another pull. */
  private final AtomicBoolean full = new AtomicBoolean();

  private final AtomicBoolean ending = new AtomicBoolean();
  private final CompletableFuture<Long> ended = new CompletableFuture<>();
  private volatile @Nullable ClientException trouble;

  /**
   * Does nothing yet.
   *
   * @param rest has {@link #pull} called once the workers have room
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

  /** Begins where the group is; a broadcast at this place. */
  void start(Claim.Place place) {
    if (!progress.isClosed()) {
      then(
          claim.take(place),
          offset -> {
            if (offset == Group.NO_OFFSET) { // the former owner still has the lock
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

  /** In order, one thread has all that was fetched: more must not be there before it is done. */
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

  /** Returns the pause before the next pull. */
  private long took(Frame answer) {
    long end = answer.number("nextBeginOffset");
    if (answer.code() == Codes.OFFSET_MOVED && end < progress.next()) {
      log.warn("{} goes back to offset {} in {}, which has no more", workers, end, queue());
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
            log.warn("{}; it is tried again each second", failure.getMessage());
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

  /** For the timer's thread. */
  void care(long nowNanos) {
    if (hasStarted() && !ending.get()) {
      claim.renewIfDue(nowNanos);
      if (!claim.isSafe()) {
        close();
      } else if (!progress.isClosed()) { // the broker would take it for the last word
        claim.commitIfDue(progress.done(), nowNanos);
      }
    }
  }

  /** No further message begins; it ends when listeners have finished those that they have. */
  void close() {
    progress.close();
    endIfQuiet();
  }

  /** The same for another member, who does not wait long unless the order depends on it. */
  void handOver() {
    if (progress.close() && !isOrdered()) {
      session.later(HANDOVER_MS, this::end);
    }
    endIfQuiet();
  }

  /** Ends, and the queue's next reader begins at this offset. */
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

  /** Does not wait for listeners. */
  void end() {
    progress.close();
    if (ending.compareAndSet(false, true)) {
      long done = progress.done();
      Futures.then(claim.giveUp(done, progress.isQuiet()), (told, failure) -> ended.complete(done));
    }
  }

  /** The offset at which it has ended. */
  CompletableFuture<Long> ended() {
    return ended;
  }

  private boolean isOrdered() {
    return workers.listening().isOrdered();
  }

  /** A message of this queue. The broker hears only of offsets, and of messages that failed. */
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

    /** The offset cannot pass it, so this reader is of no further use. */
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
