package io.escrowmq.light;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProgressGate;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.QueueOffsetTracker;
import io.escrowmq.light.internal.StoreIdentity;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the broker-side state of one queue reader: the committed offset and, for ordered
 * consumption, the queue lock. A broadcast reader has neither. Thread-safe and non-blocking.
 */
final class QueueOwnership {

  private static final Logger log = LoggerFactory.getLogger(QueueOwnership.class);

  /**
   * The interval between offset commits. Messages processed since the last commit are redelivered
   * if the client crashes.
   */
  private static final long COMMIT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * Pulls with a gate carry no offset, so a commit is repeated in case the broker lacks the offset.
   */
  private static final long RECOMMIT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** How long the client relies on a lock. Brokers keep a lock for one minute. */
  private static final long LOCK_VALIDITY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long RENEWAL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Distinguishes the reader from a tool on a new connection that has had no heartbeat yet. */
  private static final String MEMBER = "fromMember";

  private final ClientContext clientContext;
  private final ConsumerGroupSpec consumerGroupSpec;
  private final QueueName queue;
  private final ServerChannel broker;
  private final ProgressGate gate;

  /** The id under which the queue is locked, or empty if no lock is needed. */
  private final String lockOwner;

  private volatile long lockedNanos;

  /** The connection on which the lock was acquired. A restarted broker has lost the lock. */
  private volatile @Nullable ClientTcpConnection lockConnection;

  private volatile long committed = ConsumerGroupSpec.NO_OFFSET;

  /** The incarnation of the broker's store in which the reader's offsets are valid. */
  private volatile String incarnation = StoreIdentity.NO_INCARNATION;

  /**
   * The offset after the last message that this reader or the queue's earlier readers may have sent
   * back or reported. A restored store may lack those retries, leases and dead letters.
   */
  private final AtomicLong sentBackUntil = new AtomicLong();

  private boolean released;
  private long committedNanos;
  private volatile CompletableFuture<?> commit = ClientFutures.DONE;
  private volatile CompletableFuture<?> renewal = ClientFutures.DONE;

  /**
   * The position at which a broadcast reader starts.
   *
   * @param offset the first offset, or {@link ConsumerGroupSpec#NO_OFFSET} if unknown
   * @param sinceMs if the offset is unknown, start with the messages stored since this time; 0 for
   *     the end of the queue
   */
  record StartPosition(long offset, long sinceMs, String incarnation) {
    static final StartPosition END = since(0);

    static StartPosition since(long timeMs) {
      return new StartPosition(ConsumerGroupSpec.NO_OFFSET, timeMs, StoreIdentity.NO_INCARNATION);
    }
  }

  /**
   * Creates the ownership without contacting the broker.
   *
   * @param owner the id of the lock owner. This is not the client id, because the client's previous
   *     subscription may still be processing a message
   */
  QueueOwnership(
      ClientContext clientContext,
      Listening listening,
      QueueName queue,
      String owner,
      ProgressGate gate) {
    this.clientContext = clientContext;
    this.consumerGroupSpec = listening.consumerGroupSpec();
    this.queue = queue;
    this.gate = gate;
    this.committedNanos = clientContext.clock().nanos();
    this.lockedNanos = committedNanos - LOCK_VALIDITY_NANOS;
    this.broker = clientContext.brokerRegistry().named(queue.broker());
    this.lockOwner = listening.isOrdered() && !isBroadcast() ? owner : "";
  }

  QueueName queue() {
    return queue;
  }

  ServerChannel broker() {
    return broker;
  }

  String incarnation() {
    return incarnation;
  }

  /**
   * Adopts the incarnation that has accepted a pull, before the reader's offsets advance. A reader
   * that was moved keeps its incarnation, because it may still commit an offset from before the
   * move.
   */
  private void onPulled(InboundFrame response) {
    if (response.field("recorded").equals("true")) {
      sentBackUntil.accumulateAndGet(response.number("nextBeginOffset"), Math::max);
    }
    if (response.code() != ProtocolCodes.OFFSET_MOVED || isBroadcast()) {
      incarnation = StoreIdentity.incarnationOf(response);
    } else if (!response.field("revoked").equals("true")) {
      // An operator's skip has written a dead letter.
      sentBackUntil.accumulateAndGet(response.number("nextBeginOffset"), Math::max);
    }
  }

  void beforeSendBack(long offset) {
    sentBackUntil.accumulateAndGet(offset + 1, Math::max);
  }

  private OutboundRequest withIncarnation(OutboundRequest request) {
    return request
        .with(StoreIdentity.INCARNATION, incarnation)
        .with("sentBackUntil", sentBackUntil.get());
  }

  CompletableFuture<InboundFrame> report(OutboundRequest report, boolean onlyIfConnected) {
    return clientContext.sendReport(broker, withIncarnation(report), onlyIfConnected);
  }

  private boolean isBroadcast() {
    return consumerGroupSpec.mode() == ConsumerGroupSpec.ConsumeMode.BROADCAST;
  }

  /**
   * Locks the queue if consumption is ordered, and returns the start offset, or {@link
   * ConsumerGroupSpec#NO_OFFSET} while another member has the queue.
   *
   * @param takeOver maps the committed offset to the start offset
   */
  CompletableFuture<Long> acquire(
      StartPosition startPosition, Function<Long, CompletableFuture<Long>> takeOver) {
    if (!isBroadcast()) {
      CompletableFuture<Boolean> locked = needsLock() ? lock() : ClientFutures.DONE;
      return locked.thenCompose(acquired ->
          acquired
              ? committedOffset(takeOver)
              : CompletableFuture.completedFuture(ConsumerGroupSpec.NO_OFFSET));
    }
    if (startPosition.offset() != ConsumerGroupSpec.NO_OFFSET) {
      incarnation = startPosition.incarnation();
      return CompletableFuture.completedFuture(startPosition.offset());
    }
    return offset(
        startPosition.sinceMs() == 0
            ? consumerGroupSpec.request(ProtocolCodes.MAX_OFFSET, queue)
            : consumerGroupSpec
                .request(ProtocolCodes.OFFSET_AT_TIME, queue)
                .with("timestamp", startPosition.sinceMs()));
  }

  /**
   * The first checkpoint may return the group. The second shows that the database has the effects
   * of the messages before the offset.
   */
  private CompletableFuture<Long> committedOffset(
      Function<Long, CompletableFuture<Long>> takeOver) {
    return checkpoint(true)
        .thenCompose(
            before -> offset(consumerGroupSpec.request(ProtocolCodes.COMMITTED_OFFSET, queue)))
        .thenCompose(offset -> {
          sentBackUntil.set(offset);
          return takeOver.apply(offset);
        })
        .thenCompose(offset -> {
          sentBackUntil.accumulateAndGet(offset, Math::max);
          return offset == ConsumerGroupSpec.NO_OFFSET
              ? CompletableFuture.completedFuture(offset)
              : checkpoint(true).thenApply(after -> offset);
        });
  }

  private CompletableFuture<?> checkpoint(boolean urgent) {
    return gate.nextCheckpoint(queue.broker(), urgent)
        .thenAccept(accepted -> {
          if (!accepted) {
            throw new ClientException(
                ClientException.Kind.BUSY,
                "group " + consumerGroupSpec.name() + " has no current checkpoint for " + queue);
          }
        });
  }

  private CompletableFuture<?> commitAfter(CompletableFuture<?> precondition, long offset) {
    OutboundRequest request =
        withIncarnation(consumerGroupSpec.commit(queue, offset)).with(MEMBER, true);
    return precondition.thenCompose(met -> clientContext.sendIfConnected(broker, request));
  }

  private boolean needsLock() {
    return !lockOwner.isEmpty();
  }

  /**
   * Fetches an offset. Returns 0 if the group has no committed offset; the response to the first
   * pull then gives the offset of the oldest message.
   */
  private CompletableFuture<Long> offset(OutboundRequest request) {
    RetryingRequest.FixedOperation fixedOperation =
        readOnlyOperation(
            withIncarnation(request), Set.of(ProtocolCodes.NOTHING_STORED), () -> true);
    return RetryingRequest.begin(clientContext.transport(), fixedOperation)
        .thenApply(response -> {
          long offset =
              response.code() == ProtocolCodes.SUCCESS ? Math.max(0, response.number("offset")) : 0;
          incarnation = StoreIdentity.incarnationOf(response);
          committed = offset;
          return offset;
        });
  }

  /** Acquires or renews the lock. No lock request is sent after {@link #release}. */
  private CompletableFuture<Boolean> lock() {
    CompletableFuture<Boolean> locked = new CompletableFuture<>();
    synchronized (this) {
      if (released) {
        return CompletableFuture.completedFuture(false);
      }
      renewal = locked;
    }
    ClientFutures.whenComplete(
        requestLock(), (acquired, failure) -> ClientFutures.complete(locked, acquired, failure));
    return locked;
  }

  private CompletableFuture<Boolean> requestLock() {
    long requestedNanos = clientContext.clock().nanos();
    ClientTcpConnection connection = broker.readyConnection();
    return clientContext
        .sendWithShortTimeout(
            readOnlyOperation(
                consumerGroupSpec.lockRequest(ProtocolCodes.LOCK, queue, lockOwner),
                Set.of(),
                () -> true))
        .thenApply(response -> {
          boolean acquired = !response.jsonElement().get("lockOKMQSet").items().isEmpty();
          lockedNanos = acquired ? requestedNanos : requestedNanos - LOCK_VALIDITY_NANOS;
          lockConnection = connection;
          return acquired;
        });
  }

  /** Returns false if ordering is at risk because another member may hold the lock. */
  boolean isSafe() {
    return !needsLock() || clientContext.clock().nanos() - lockedNanos < LOCK_VALIDITY_NANOS;
  }

  /**
   * Renews the lock when due. Called on the timer thread. Without a response, the lock keeps its
   * previous expiry.
   */
  void renewIfDue(long nowNanos) {
    ClientTcpConnection now = broker.readyConnection();
    if (needsLock()
        && now != null
        && renewal.isDone()
        && (nowNanos - lockedNanos >= RENEWAL_INTERVAL_NANOS || !now.equals(lockConnection))) {
      Future<?> unused = lock();
    }
  }

  /**
   * Pulls, and adopts the incarnation of the response.
   *
   * @param commits whether the pull may carry the offset
   * @param fields adds the reader's further fields
   */
  CompletableFuture<InboundFrame> pull(
      QueueOffsetTracker queueOffsetTracker,
      int count,
      boolean commits,
      boolean longPoll,
      UnaryOperator<OutboundRequest> fields) {
    OutboundRequest request =
        consumerGroupSpec
            .pull(
                queue,
                queueOffsetTracker.next(),
                count,
                !commits || isBroadcast() || !gate.equals(ProgressGate.NONE)
                    ? ConsumerGroupSpec.NO_OFFSET
                    : queueOffsetTracker.committableOffset(),
                longPoll)
            .with(MEMBER, !isBroadcast());
    long presented = sentBackUntil.get();
    return clientContext
        .sendLongPoll(
            readOnlyOperation(
                withIncarnation(fields.apply(request)),
                ProtocolCodes.NOTHING_PULLED,
                () -> !queueOffsetTracker.isClosed()))
        .thenCompose(response -> {
          // A new incarnation must also check the send-backs that followed this request.
          // The broker reports a reset only once, so that response is never discarded.
          if (presented == sentBackUntil.get()
              || response.code() == ProtocolCodes.OFFSET_MOVED
              || incarnation.equals(StoreIdentity.incarnationOf(response))) {
            onPulled(response);
          } else if (!response.field("leased").equals("true")) { // leases move no offset
            return pull(queueOffsetTracker, count, commits, longPoll, fields);
          }
          return CompletableFuture.completedFuture(response);
        });
  }

  /**
   * Commits the offset when due. Called on the timer thread. A failed commit is retried at the next
   * interval, and every pull without a gate also carries the offset.
   */
  void commitIfDue(long offset, long nowNanos) {
    boolean repeats =
        !gate.equals(ProgressGate.NONE) && nowNanos - committedNanos >= RECOMMIT_INTERVAL_NANOS;
    if (!isBroadcast()
        && (offset != committed || repeats)
        && nowNanos - committedNanos >= COMMIT_INTERVAL_NANOS
        && commit.isDone()) {
      committedNanos = nowNanos;
      commit = commitAfter(checkpoint(false), offset).thenRun(() -> committed = offset);
    }
  }

  /**
   * Commits the final offset and unlocks the queue, after any pending commit or renewal has
   * completed.
   *
   * @param reported completes when a reader that sends reports has released the queue
   * @param idle false if a listener is still processing a message; the lock is then left to expire
   */
  CompletableFuture<?> release(long offset, CompletableFuture<?> reported, boolean idle) {
    synchronized (this) {
      released = true;
    }
    CompletableFuture<?> pending = ClientFutures.allCompleted(List.of(commit, renewal, reported));
    if (!isBroadcast() && offset != ConsumerGroupSpec.NO_OFFSET) {
      pending =
          commitAfter(CompletableFuture.allOf(pending, checkpoint(true)), offset)
              .handle((response, failure) -> {
                if (failure != null && offset != committed) {
                  log.warn(
                      "Messages of {} will be redelivered to group {}: {}",
                      queue,
                      consumerGroupSpec.name(),
                      ClientFutures.failureOf(failure).getMessage());
                }
                return true;
              });
    }
    return needsLock() && idle
        ? pending.thenCompose(before ->
            clientContext.sendIfConnected(
                broker, consumerGroupSpec.lockRequest(ProtocolCodes.UNLOCK, queue, lockOwner)))
        : pending;
  }

  private RetryingRequest.FixedOperation readOnlyOperation(
      OutboundRequest request, Set<Integer> acceptedCodes, BooleanSupplier wanted) {
    return new RetryingRequest.FixedOperation(
        broker,
        request,
        "fetching messages for group " + consumerGroupSpec.name() + " from " + queue,
        acceptedCodes,
        wanted,
        true);
  }
}
