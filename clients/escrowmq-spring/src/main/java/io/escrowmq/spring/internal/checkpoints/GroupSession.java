package io.escrowmq.spring.internal.checkpoints;

import io.escrowmq.inbox.checkpoint.CheckpointSession.State;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ProgressGate;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The checkpoint sessions of one subscription, one for each broker. They end together. Thread-safe.
 */
public final class GroupSession implements ProgressGate {

  private final CheckpointSupervisor supervisor;
  private final Map<String, CheckpointWorker> workers = new ConcurrentHashMap<>();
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
    return worker(broker).next(urgent);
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
   * Whether a message was stored before the group's last return, and so may be part of a replay.
   */
  public boolean mayBeReplayed(Received message) {
    return Wire.stored(message).storeMs()
        <= supervisor.returnedAtMs(Wire.broker(message).orElseThrow());
  }

  /** Whether the listener's batches must be split, because no id can be derived from a batch. */
  public boolean sendsFromBatch() {
    return sendsFromBatch;
  }

  void onSendFromBatch() {
    sendsFromBatch = true;
  }

  void close() {
    closed = true;
    workers.values().forEach(CheckpointWorker::close);
  }
}
