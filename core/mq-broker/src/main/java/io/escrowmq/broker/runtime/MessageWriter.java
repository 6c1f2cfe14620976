package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Receipts;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes messages to the store, with admission control before the write and failure translation
 * after it.
 */
public final class MessageWriter {

  private final Storage storage;
  private final BrokerAdmissionControl admissionControl;
  private final AckLatencyHistogram ackLatency;

  public MessageWriter(
      Storage storage, BrokerAdmissionControl admissionControl, AckLatencyHistogram ackLatency) {
    this.storage = storage;
    this.admissionControl = admissionControl;
    this.ackLatency = ackLatency;
  }

  public Storage storage() {
    return storage;
  }

  public BrokerAdmissionControl admissionControl() {
    return admissionControl;
  }

  public AckLatencyHistogram ackLatency() {
    return ackLatency;
  }

  /**
   * Writes the batch. Does not block.
   *
   * @param bytes the size that the batch counts for in admission control
   * @param then converts the receipt into the result; runs on an engine thread, also for a receipt
   *     that arrives after the write's deadline
   */
  public <T> CompletableFuture<T> write(
      WriteBatch batch, long bytes, Function<WriteReceipt, T> then) {
    admissionControl.acquire(bytes);
    return writeAcquired(batch, bytes, ackLatency.arrived(), 1, then);
  }

  /**
   * Like {@link #write}, for a caller that has already acquired the bytes from admission control.
   * This method releases the bytes, whether or not the write succeeds.
   *
   * @param arrived the arrival time of the first send, from {@link AckLatencyHistogram#arrived}
   * @param sends the number of sends whose latency is recorded
   */
  public <T> CompletableFuture<T> writeAcquired(
      WriteBatch batch, long bytes, long arrived, int sends, Function<WriteReceipt, T> then) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    try {
      storage
          .write(batch)
          .whenComplete((receipt, failure) -> {
            admissionControl.release(bytes);
            if (failure == null) {
              ackLatency.acknowledged(arrived, sends);
            }
            complete(answer, receipt, failure, then);
          });
    } catch (RuntimeException | Error e) {
      admissionControl.release(bytes);
      throw e;
    }
    return answer;
  }

  /** Writes a batch of messages and table rows, and blocks until the write completes. */
  public WriteReceipt writeAndWait(WriteBatch batch) {
    long bytes = 0;
    for (Mutation mutation : batch.mutations()) {
      bytes +=
          switch (mutation) {
            case Mutation.Append append -> append.message().size();
            case Mutation.Hold hold -> hold.message().size();
            case Mutation.Put put -> put.key().size() + put.value().size();
            case Mutation.Delete delete -> delete.key().size();
            default -> 0;
          };
    }
    return BrokerExceptions.await(write(batch, bytes, receipt -> receipt));
  }

  private static <T> void complete(
      CompletableFuture<T> answer,
      WriteReceipt receipt,
      @Nullable Throwable failure,
      Function<WriteReceipt, T> then) {
    if (failure != null) {
      Receipts.followLate(failure, then);
      answer.completeExceptionally(BrokerExceptions.of(failure));
      return;
    }
    try {
      answer.complete(then.apply(receipt));
    } catch (RuntimeException e) {
      answer.completeExceptionally(BrokerExceptions.of(e));
    }
  }
}
