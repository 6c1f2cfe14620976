package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Progress;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.Request;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the broker-side state of one queue reader: the committed offset and, for ordered consumption, the queue lock. A broadcast reader has neither. Thread-safe and non-blocking.
 */
final class Claim {

  private static final Logger log = LoggerFactory.getLogger(Claim.class);

  /**
   * Messages processed within this interval are redelivered if the client crashes.
   */
  private static final long COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * How long the client relies on a lock. Brokers keep a lock for one minute.
   */
  private static final long LOCK_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long RENEWAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Session session;
  private final Group group;
  private final QueueName queue;
  private final Link broker;

  /** Empty if no lock is needed. */
  private final String lockOwner;

  private volatile long lockedNanos;

  /**
   * The connection on which the lock was acquired. A restarted broker has lost the lock.
   */
  private volatile @Nullable Connection lockedOver;

  private volatile long committed = Group.NO_OFFSET;
  private boolean givenUp;
  private long committedNanos;
  private volatile CompletableFuture<?> commit = Futures.DONE;
  private volatile CompletableFuture<?> renewal = Futures.DONE;

  /**
   * The position at which a broadcast reader starts.
   * @param offset the first offset, or {@link Group#NO_OFFSET} if unknown
   * @param sinceMs if the offset is unknown, start with the messages stored since this time; 0 for the end of the queue
   */
  record Place(long offset, long sinceMs) {
    static final Place END = new Place(Group.NO_OFFSET, 0);
  }

  /**
   * Creates the ownership without contacting the broker.
   * @param owner the id of the lock owner. This is not the client id, because the client's previous subscription may still be processing a message
   */
  Claim(Session session, Listening listening, QueueName queue, String owner) {
    this.session = session;
    this.group = listening.group();
    this.queue = queue;
    this.committedNanos = session.clock().nanos();
    this.lockedNanos = committedNanos - LOCK_NANOS;
    this.broker = session.routes().brokers().named(queue.broker());
    this.lockOwner = listening.isOrdered() && !isBroadcast() ? owner : "";
  }

  QueueName queue() {
    return queue;
  }

  Link broker() {
    return broker;
  }

  private boolean isBroadcast() {
    return group.manner() == Group.Manner.BROADCAST;
  }

  /**
   * Returns the start offset, or {@link Group#NO_OFFSET} while another member holds the lock.
   */
  CompletableFuture<Long> take(Place place) {
    if (!isBroadcast()) {
      CompletableFuture<Boolean> locked = locks() ? lock() : Futures.DONE;
      return locked.thenCompose(mine ->
          mine
              ? offset(group.about(Codes.COMMITTED_OFFSET, queue))
              : CompletableFuture.completedFuture(Group.NO_OFFSET));
    }
    if (place.offset() != Group.NO_OFFSET) {
      return CompletableFuture.completedFuture(place.offset());
    }
    return offset(
        place.sinceMs() == 0
            ? group.about(Codes.MAX_OFFSET, queue)
            : group.about(Codes.OFFSET_AT_TIME, queue).with("timestamp", place.sinceMs()));
  }

  private boolean locks() {
    return !lockOwner.isEmpty();
  }

  /**
   * Fetches an offset. A new group starts at 0; the response to its first pull gives the offset of the oldest message.
   */
  private CompletableFuture<Long> offset(Request request) {
    Exchange.Ask ask = ask(request, Set.of(Codes.NOTHING_STORED), () -> true);
    return Exchange.begin(session.transport(), ask)
        .thenApply(answer -> {
          long offset = answer.code() == Codes.SUCCESS ? Math.max(0, answer.number("offset")) : 0;
          committed = offset;
          return offset;
        });
  }

  /**
   * Acquires or renews the lock. No lock request is sent after {@link #giveUp}.
   */
  private CompletableFuture<Boolean> lock() {
    CompletableFuture<Boolean> locked = new CompletableFuture<>();
    synchronized (this) {
      if (givenUp) {
        return CompletableFuture.completedFuture(false);
      }
      renewal = locked;
    }
    Futures.then(askForLock(), (mine, failure) -> Futures.complete(locked, mine, failure));
    return locked;
  }

  private CompletableFuture<Boolean> askForLock() {
    long askedNanos = session.clock().nanos();
    Connection over = broker.ready();
    return session
        .askBriefly(ask(group.locking(Codes.LOCK, queue, lockOwner), Set.of(), () -> true))
        .thenApply(answer -> {
          boolean mine = !answer.json().get("lockOKMQSet").items().isEmpty();
          lockedNanos = mine ? askedNanos : askedNanos - LOCK_NANOS;
          lockedOver = over;
          return mine;
        });
  }

  /**
   * Returns false if ordering is at risk because another member may hold the lock.
   */
  boolean isSafe() {
    return !locks() || session.clock().nanos() - lockedNanos < LOCK_NANOS;
  }

  /**
   * Renews the lock when due. Called on the timer thread. Without a response, the lock keeps its previous expiry.
   */
  void renewIfDue(long nowNanos) {
    Connection now = broker.ready();
    if (locks()
        && now != null
        && renewal.isDone()
        && (nowNanos - lockedNanos >= RENEWAL_NANOS || !now.equals(lockedOver))) {
      Future<?> unused = lock();
    }
  }

  CompletableFuture<Frame> pull(Progress progress, int count) {
    Request request =
        group.pull(
            queue, progress.next(), count, isBroadcast() ? Group.NO_OFFSET : progress.done());
    return session.askPatiently(ask(request, Codes.NOTHING_PULLED, () -> !progress.isClosed()));
  }

  /**
   * Commits the offset when due. Called on the timer thread. A failed commit is retried at the next interval, and every pull also carries the offset.
   */
  void commitIfDue(long offset, long nowNanos) {
    if (!isBroadcast()
        && offset != committed
        && nowNanos - committedNanos >= COMMIT_NANOS
        && commit.isDone()) {
      committedNanos = nowNanos;
      commit =
          session.farewell(broker, group.commit(queue, offset)).thenRun(() -> committed = offset);
    }
  }

  /**
   * Commits the final offset and unlocks the queue, after any pending commit or renewal has completed.
   * @param quiet false if a listener is still processing a message; the lock is then left to expire
   */
  CompletableFuture<?> giveUp(long offset, boolean quiet) {
    synchronized (this) {
      givenUp = true;
    }
    CompletableFuture<?> said = Futures.allEnded(List.of(commit, renewal));
    if (!isBroadcast() && offset != Group.NO_OFFSET) {
      said =
          said.thenCompose(before -> session.farewell(broker, group.commit(queue, offset)))
              .handle((answer, failure) -> {
                if (failure != null && offset != committed) {
                  log.warn(
                      "Messages of {} will be redelivered to group {}: {}",
                      queue,
                      group.name(),
                      Futures.failureOf(failure).getMessage());
                }
                return true;
              });
    }
    return locks() && quiet
        ? said.thenCompose(
            before -> session.farewell(broker, group.locking(Codes.UNLOCK, queue, lockOwner)))
        : said;
  }

  private Exchange.Ask ask(Request request, Set<Integer> others, BooleanSupplier wanted) {
    return new Exchange.Ask(
        broker,
        request,
        "receiving for group " + group.name() + " from " + queue,
        others,
        wanted,
        true);
  }
}
