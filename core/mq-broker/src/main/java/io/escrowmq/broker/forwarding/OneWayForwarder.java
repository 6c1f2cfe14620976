package io.escrowmq.broker.forwarding;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.sending.AdmittedMessage;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.SendOrigin;
import io.escrowmq.broker.sending.SingleMessageSender;
import io.escrowmq.broker.topics.QueueSelector;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Forwards the one-way sends for compacted topics to the shards of their keys. Other senders are
 * refused and try their next broker, but a one-way sender never learns of a refusal. The messages
 * are written in the order of their arrival, and admission control bounds those that wait.
 * Thread-safe and non-blocking.
 */
public final class OneWayForwarder implements SingleMessageSender.Forwarder {

  private static final int MAX_WRITE_MESSAGES = 1_000;
  private static final long MAX_WRITE_BYTES = 2L << 20;

  private final ShardForwarder shards;
  private final MessageAdmission admission;
  private final MessageWriter writer;
  private final BrokerRuntime runtime;
  private final Function<String, Optional<TopicLayout>> layouts;
  private final Queue<PendingSend> pending = new ArrayDeque<>();
  private boolean writing;

  private record PendingSend(ForwardedMessage forwarded, CompletableFuture<Boolean> written) {

    int sizeBytes() {
      return forwarded.message().size();
    }
  }

  public OneWayForwarder(
      ShardForwarder shards,
      MessageAdmission admission,
      MessageWriter writer,
      BrokerRuntime runtime,
      Function<String, Optional<TopicLayout>> layouts) {
    this.shards = shards;
    this.admission = admission;
    this.writer = writer;
    this.runtime = runtime;
    this.layouts = layouts;
  }

  @Override
  public Optional<CompletionStage<SendReceipt>> forward(SendRequest request, TopicConfig topic) {
    return QueueSelector.partitionKey(topic, request.propertiesText())
        .flatMap(key -> layouts.apply(topic.name()).map(it -> it.queueOf(key)))
        .filter(it -> it.queue() >= 0 && it.shard() != runtime.peers().self())
        .map(target -> forward(request, topic, target));
  }

  /** The receipt has no place, and reaches no sender. */
  private CompletionStage<SendReceipt> forward(
      SendRequest request, TopicConfig topic, TopicLayout.Target target) {
    QueueId queue = new QueueId(topic.name(), target.queue());
    AdmittedMessage admitted = admission.admit(request, topic, queue, SendOrigin.FORWARDED);
    var send =
        new PendingSend(
            new ForwardedMessage(target.shard(), admitted.encode(), admitted.deliverAtMs()),
            new CompletableFuture<>());
    var receipt =
        new SendReceipt(queue.queue(), 0, List.of(0L), admitted.uniqueKey(), Optional.empty());
    writer.admissionControl().acquire(send.sizeBytes());
    if (enqueue(send)) {
      runtime.workers().execute(this::writePending);
    }
    return BrokerExceptions.unwrapped(send.written().thenApply(_ -> receipt));
  }

  /** Returns true if the caller must start the writing thread. */
  private synchronized boolean enqueue(PendingSend send) {
    pending.add(send);
    boolean starts = !writing;
    writing = true;
    return starts;
  }

  private synchronized List<PendingSend> takeBatch() {
    List<PendingSend> batch = new ArrayList<>();
    long bytes = 0;
    while (!pending.isEmpty() && batch.size() < MAX_WRITE_MESSAGES && bytes < MAX_WRITE_BYTES) {
      batch.add(pending.remove());
      bytes += batch.getLast().sizeBytes();
    }
    writing = !batch.isEmpty();
    return batch;
  }

  private void writePending() {
    for (List<PendingSend> batch = takeBatch(); !batch.isEmpty(); batch = takeBatch()) {
      try {
        write(batch.stream().map(PendingSend::forwarded).toList());
        batch.forEach(it -> it.written().complete(true));
      } catch (RuntimeException e) {
        batch.forEach(it -> it.written().completeExceptionally(BrokerExceptions.of(e)));
      } finally {
        batch.forEach(it -> writer.admissionControl().release(it.sizeBytes()));
      }
    }
  }

  private void write(List<ForwardedMessage> messages) {
    // A full store accepts rows, but keeps that space for decisions and offsets.
    if (writer.storage().maintenance().health().state() == StorageHealth.State.FULL) {
      throw new BrokerException(
          ErrorCode.STORE_FULL, "a full store forwards no messages", "Free disk space.");
    }
    WriteReceipt receipt =
        shards.write(List.of(), messages, it -> BrokerExceptions.await(writer.storage().write(it)));
    if (!receipt.applied()) {
      // An earlier write took effect late, and has moved the cursor that this one continues.
      write(messages);
    }
  }
}
