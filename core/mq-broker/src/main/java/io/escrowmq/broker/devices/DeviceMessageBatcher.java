package io.escrowmq.broker.devices;

import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.sending.AdmittedMessage;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Collects small messages of devices, and writes them in one batch. Thread-safe; never blocks. */
final class DeviceMessageBatcher {
  private static final int MAX_MESSAGES = 32;
  private static final int MAX_MESSAGE_BYTES = 16 << 10;

  private final BrokerAdmissionControl admissionControl;
  private final MessageWriter messageWriter;
  private final BrokerCounters counters;
  private final List<AdmittedMessage.MessageWrite> waiting = new ArrayList<>();
  private final List<Sender> waitingSenders = new ArrayList<>();

  /** The result for the waiting messages; null once their write has been submitted. */
  private volatile @Nullable CompletableFuture<Boolean> result;

  DeviceMessageBatcher(
      BrokerAdmissionControl admissionControl,
      MessageWriter messageWriter,
      BrokerCounters counters) {
    this.admissionControl = admissionControl;
    this.messageWriter = messageWriter;
    this.counters = counters;
  }

  /**
   * The state of one device connection. When a write is refused, the refusal is recorded here
   * before any later write is submitted, so that the connection's later messages cannot overtake
   * the refused one. The refused message's {@code CompletionStage} fails too late to prevent
   * overtaking.
   */
  static final class Sender {
    private volatile @Nullable BrokerException refusal;

    private void checkNotRefused() {
      BrokerException earlier = refusal;
      if (earlier != null) {
        throw earlier;
      }
    }
  }

  static boolean accepts(AdmittedMessage.MessageWrite write) {
    return write.mutation() instanceof Mutation.Append
        && write.message().size() <= MAX_MESSAGE_BYTES;
  }

  /**
   * Adds a message to the next batch. Throws if an earlier message of the same sender was refused.
   */
  CompletionStage<Boolean> add(Sender sender, AdmittedMessage.MessageWrite write) {
    CompletableFuture<Boolean> stored;
    boolean full;
    synchronized (this) {
      sender.checkNotRefused();
      stored = Objects.requireNonNullElseGet(result, CompletableFuture::new);
      result = stored;
      waiting.add(write);
      waitingSenders.add(sender);
      full = waiting.size() >= MAX_MESSAGES;
    }
    if (full) {
      flush();
    }
    return stored;
  }

  /**
   * Must be called before a message is written without batching. Submits the collected messages,
   * and throws if an earlier message of the sender was refused.
   */
  void flushFor(Sender sender) {
    flush();
    sender.checkNotRefused();
  }

  /**
   * Returns after the waiting messages have been submitted, so that no later write precedes them.
   */
  void flush() {
    if (result == null) {
      return;
    }
    CompletableFuture<Boolean> stored;
    CompletableFuture<Boolean> written;
    synchronized (this) {
      stored = result;
      if (stored == null) {
        return;
      }
      List<AdmittedMessage.MessageWrite> writes = List.copyOf(waiting);
      waiting.clear();
      written = admissionControl.serve(() -> write(writes)).toCompletableFuture();
      if (written.isCompletedExceptionally()) {
        recordRefusal(BrokerExceptions.of(written.exceptionNow()));
      }
      waitingSenders.clear();
      result = null;
    }
    // The senders' callbacks must not run under the lock.
    var _ =
        written.whenComplete((applied, failure) -> {
          if (failure == null) {
            stored.complete(applied);
          } else {
            stored.completeExceptionally(BrokerExceptions.of(failure));
          }
        });
  }

  private void recordRefusal(BrokerException refusal) {
    // A USER error is not recorded. Such a message can never be stored and is not resent, so the
    // sender's later messages may be written.
    if (refusal.code().kind() != ErrorCode.Kind.USER) {
      for (Sender sender : waitingSenders) {
        sender.refusal = refusal;
      }
    }
  }

  private CompletionStage<Boolean> write(List<AdmittedMessage.MessageWrite> writes) {
    WriteBatch.Builder batch = WriteBatch.builder();
    long bytes = 0;
    for (AdmittedMessage.MessageWrite write : writes) {
      batch.add(write.mutation());
      bytes += write.message().size();
    }
    return messageWriter.write(
        batch.build(),
        bytes,
        _ -> {
          writes.forEach(it -> it.onStored(counters));
          return true;
        });
  }
}
