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
 * What a broker knows of one reader of a queue: the offset that it has reached, and in order its
 * lock. Of a broadcast it knows neither. Thread-safe; nothing here blocks.
 */
final class Claim {

  private static final Logger log = LoggerFactory.getLogger(Claim.class);

  /** What was done within this time comes again if the client dies. */
  private static final long COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Brokers keep a lock for a minute. */
  private static final long LOCK_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long RENEWAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Session session;
  private final Group group;
  private final QueueName queue;
  private final Link broker;

  /** Empty if no lock is needed. */
  private final String lockOwner;

  private volatile long lockedNanos;

  /** A broker that starts anew has forgotten the lock. */
  private volatile @Nullable Connection lockedOver;

  private volatile long committed = Group.NO_OFFSET;
  private boolean givenUp;
  private long committedNanos;
  private volatile CompletableFuture<?> commit = Futures.DONE;
  private volatile CompletableFuture<?> renewal = Futures.DONE;

  /**
   * Where a broadcast begins.
   *
   * @param offset {@link Group#NO_OFFSET} if that is not known
   * @param sinceMs then with the messages stored since this time; 0 for the queue's end
   */
  record Place(long offset, long sinceMs) {
    static final Place END = new Place(Group.NO_OFFSET, 0);
  }

  /**
   * Tells the broker nothing yet.
   *
   * @param owner of the lock: not the client, whose last subscription may still have a message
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

  /** Where to begin; {@link Group#NO_OFFSET} while another member has the lock. */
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

  /** A new group begins at 0, and its first pull is told where the oldest message is. */
  private CompletableFuture<Long> offset(Request request) {
    Exchange.Ask ask = ask(request, Set.of(Codes.NOTHING_STORED), () -> true);
    return Exchange.begin(session.transport(), ask)
        .thenApply(answer -> {
          long offset = answer.code() == Codes.SUCCESS ? Math.max(0, answer.number("offset")) : 0;
          committed = offset;
          return offset;
        });
  }

  /** Never behind the last words. */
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

  /** False if the order is at risk, because another member may have the lock. */
  boolean isSafe() {
    return !locks() || session.clock().nanos() - lockedNanos < LOCK_NANOS;
  }

  /** For the timer's thread. Without an answer the lock lasts as long as it did. */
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

  /** For the timer's thread. What fails is said again the next time, and by each pull. */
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
   * The last words, behind all earlier ones.
   *
   * @param quiet false if a listener still has a message: then the lock stays until it runs out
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
                      "Messages of {} come again to group {}: {}",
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
