package io.escrowmq.broker.sending;

import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Collects admitted messages and appends them with one write, so that they share the hand-over to
 * the engine's thread. Each message passes admission control on its own. Confined to one thread;
 * the sends complete on an engine thread.
 */
final class AppendGroup {

  /**
   * The maximum number of messages in a group. A larger group would save no more time, and would
   * delay the write of its first message.
   */
  static final int MAX_MESSAGES = 64;

  static final int MAX_BYTES = 64 << 10;

  private final MessageWriter writer;
  private final BrokerCounters counters;
  private List<Mutation> appends = new ArrayList<>();
  private List<PendingSend> sends = new ArrayList<>();
  private long bytes;
  private long arrivedNanos;

  private record PendingSend(
      QueueId queue, int bytes, String uniqueKey, CompletableFuture<SendReceipt> receipt) {}

  AppendGroup(MessageWriter writer, BrokerCounters counters) {
    this.writer = writer;
    this.counters = counters;
  }

  /**
   * Adds a message, and writes the group if the group is full.
   *
   * @throws BrokerException if too many bytes are in flight
   */
  CompletionStage<SendReceipt> add(QueueId queue, Message message, String uniqueKey) {
    int size = message.size();
    if (bytes + size > MAX_BYTES) {
      flush();
    }
    writer.admissionControl().acquire(size);
    if (sends.isEmpty()) {
      arrivedNanos = writer.ackLatency().arrived();
    }
    CompletableFuture<SendReceipt> receipt = new CompletableFuture<>();
    appends.add(new Mutation.Append(queue, message));
    sends.add(new PendingSend(queue, size, uniqueKey, receipt));
    bytes += size;
    if (sends.size() == MAX_MESSAGES || bytes >= MAX_BYTES) {
      flush();
    }
    return receipt;
  }

  /** Writes the collected messages. If the write fails, all their sends fail. */
  void flush() {
    if (sends.isEmpty()) {
      return;
    }
    WriteBatch batch = new WriteBatch(appends, Optional.empty());
    List<PendingSend> written = sends;
    long writtenBytes = bytes;

    appends = new ArrayList<>(written.size());
    sends = new ArrayList<>(written.size());
    bytes = 0;
    try {
      var _ =
          writer
              .writeAcquired(batch, writtenBytes, arrivedNanos, written.size(), receipt -> receipt)
              .whenComplete((receipt, failure) -> {
                if (failure == null) {
                  complete(written, receipt);
                } else {
                  fail(written, failure);
                }
              });
    } catch (RuntimeException | Error e) {
      // The failure is not rethrown. An exception would reach only the current caller, but the
      // senders of the group's earlier messages need a response too.
      fail(written, e);
    }
  }

  private static void fail(List<PendingSend> written, Throwable failure) {
    BrokerException refusal = BrokerExceptions.of(failure);
    written.forEach(send -> send.receipt().completeExceptionally(refusal));
  }

  private void complete(List<PendingSend> written, WriteReceipt receipt) {
    count(written);
    for (int i = 0; i < written.size(); i++) {
      PendingSend send = written.get(i);
      send.receipt()
          .complete(SendReceipts.of(send.queue().queue(), receipt.outcome(i), send.uniqueKey()));
    }
  }

  /** Updates the send counters, with one call for consecutive messages of the same topic. */
  private void count(List<PendingSend> written) {
    for (int next = 0; next < written.size(); ) {
      String topic = written.get(next).queue().topic();
      int first = next;
      long runBytes = 0;
      while (next < written.size() && written.get(next).queue().topic().equals(topic)) {
        runBytes += written.get(next++).bytes();
      }
      counters.sent(topic, next - first, runBytes);
    }
  }
}
