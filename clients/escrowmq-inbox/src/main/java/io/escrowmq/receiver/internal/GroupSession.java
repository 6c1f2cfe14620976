package io.escrowmq.receiver.internal;

import io.escrowmq.inbox.checkpoint.CheckpointPendingException;
import io.escrowmq.inbox.checkpoint.CheckpointSession.State;
import io.escrowmq.light.FailureHandler;
import io.escrowmq.light.Received;
import io.escrowmq.light.RetryAfter;
import io.escrowmq.light.Verdict;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.ProgressGate;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checkpoint sessions of one subscription, one for each broker. They end together. Thread-safe.
 */
public final class GroupSession implements ProgressGate {

  private static final Logger log = LoggerFactory.getLogger(GroupSession.class);
  private static final Duration PENDING_PAUSE = Duration.ofSeconds(1);

  private final CheckpointSupervisor supervisor;
  private final AtomicReference<String> loggedReason = new AtomicReference<>("");
  private final Map<String, CheckpointWorker> workers = new ConcurrentHashMap<>();
  private volatile long rebalancedAtMs;
  private volatile boolean closed;
  private volatile boolean sendsFromBatch;

  GroupSession(CheckpointSupervisor supervisor) {
    this.supervisor = supervisor;
  }

  String group() {
    return supervisor.group();
  }

  CheckpointWorker worker(String broker) {
    CheckpointWorker worker = workers.computeIfAbsent(broker, supervisor::startWorker);
    if (closed) {
      worker.close();
    }
    return worker;
  }

  @Override
  public CompletableFuture<Boolean> nextCheckpoint(String broker, boolean urgent) {
    if (urgent) {
      rebalancedAtMs = ClientClock.SYSTEM.nowMs();
    }
    return worker(broker).next(urgent);
  }

  @Override
  public CompletableFuture<Boolean> promptCheckpoint(String broker) {
    return worker(broker).next(true);
  }

  /**
   * Returns the state with the highest precedence. A broker that fails does not delay the others.
   */
  State state() {
    return workers.values().stream()
        .filter(it -> it.problem().isEmpty() || it.session().state() != State.WAITING)
        .map(it -> it.session().state())
        .max(Comparator.naturalOrder())
        .orElse(State.WAITING);
  }

  /**
   * Whether a message was stored before the group's last return or this instance's last rebalance.
   * The queue's previous owner may have lost a transaction that no checkpoint covered.
   */
  public boolean mayBeReplayed(Received message) {
    return Wire.stored(message).storeMs()
        <= Math.max(rebalancedAtMs, supervisor.returnedAtMs(Wire.broker(message).orElseThrow()));
  }

  /** Whether the listener's batches must be split, because no id can be derived from a batch. */
  public boolean sendsFromBatch() {
    return sendsFromBatch;
  }

  /**
   * Returns a handler that postpones a message which waits for a checkpoint, and counts no attempt.
   */
  public FailureHandler postponing(FailureHandler otherwise) {
    return (message, failure) -> {
      Optional<String> reason =
          CauseChain.of(failure)
              .filter(CheckpointPendingException.class::isInstance)
              .findFirst()
              .map(Throwable::getMessage);
      if (reason.isEmpty()) {
        return otherwise.failed(message, failure);
      }
      logPostponement(message, reason.get());
      return Verdict.postpone(PENDING_PAUSE);
    };
  }

  /** Like {@link #postponing}, for a subscription whose handler belongs to the application. */
  public RetryAfter postponement(Received message, Exception cause) {
    logPostponement(message, String.valueOf(cause.getMessage()));
    return new RetryAfter(PENDING_PAUSE, cause);
  }

  private void logPostponement(Received message, String reason) {
    if (!reason.equals(loggedReason.getAndSet(reason))) {
      log.warn("Group {} postpones messages, first {}: {}", group(), message.id(), reason);
    }
  }

  void onSendFromBatch() {
    sendsFromBatch = true;
  }

  void close() {
    closed = true;
    workers.values().forEach(CheckpointWorker::close);
  }
}
