package io.escrowmq.tx;

import io.escrowmq.spi.protocol.JointServices.Added;
import io.escrowmq.tx.requests.TxHandle;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Combines the additions that wait for an earlier write of their transaction, so that pipelined
 * messages share a sync. An addition never waits for later ones, and never overtakes a decision.
 * Thread-safe and non-blocking.
 */
final class AdditionBatcher {

  /** Exceeded only by a single message. */
  private static final int MAX_BATCH_BYTES = 1 << 20;

  private final KeyedSerialExecutor serialExecutor;
  private final MultiMessageAppender appender;

  AdditionBatcher(KeyedSerialExecutor serialExecutor, MultiMessageAppender appender) {
    this.serialExecutor = serialExecutor;
    this.appender = appender;
  }

  CompletionStage<Added> submit(MessageAddition addition) {
    TxHandle transaction = addition.message().transaction();
    Batch batch =
        serialExecutor.lastAction(transaction) instanceof Batch waiting && waiting.offer(addition)
            ? waiting
            : enqueue(transaction, new Batch(addition));
    // A message that is known to be held stays acknowledged if a write for other messages fails.
    return batch
        .done
        .exceptionally(addition.outcome()::completeExceptionally)
        .thenCompose(_ -> addition.outcome());
  }

  private Batch enqueue(TxHandle transaction, Batch batch) {
    var _ = serialExecutor.submit(transaction, batch, batch.done);
    return batch;
  }

  private final class Batch implements Supplier<CompletionStage<Boolean>> {
    private final MessageAddition first;
    private final Map<Integer, MessageAddition> bySequence = new LinkedHashMap<>();
    private final CompletableFuture<Boolean> done = new CompletableFuture<>();
    private long bytes;
    private boolean started;

    Batch(MessageAddition first) {
      this.first = first;
      bySequence.put(first.sequence(), first);
      bytes = first.message().message().size();
    }

    synchronized boolean offer(MessageAddition next) {
      int size = next.message().message().size();
      if (started
          || bytes + size > MAX_BATCH_BYTES
          || bySequence.containsKey(next.sequence())
          || !next.opening().equals(first.opening())
          || !next.message().producerGroup().equals(first.message().producerGroup())) {
        return false;
      }
      bySequence.put(next.sequence(), next);
      bytes += size;
      return true;
    }

    @Override
    public CompletionStage<Boolean> get() {
      return appender.add(start());
    }

    private synchronized List<MessageAddition> start() {
      started = true;
      return List.copyOf(bySequence.values());
    }
  }
}
