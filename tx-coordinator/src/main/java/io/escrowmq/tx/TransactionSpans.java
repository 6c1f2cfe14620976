package io.escrowmq.tx;

import io.escrowmq.spi.protocol.tracing.MessageSpan;
import io.escrowmq.spi.protocol.tracing.SpanRecorder;
import io.escrowmq.spi.protocol.tracing.TracedMessage;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.MultiMessageEntry;
import io.escrowmq.tx.requests.RecentHandleCache;
import io.escrowmq.tx.requests.TxHandle;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the spans of transactions. A decision does not read its messages, so the trace contexts
 * of recent transactions are cached. After a cache miss or a restart, the contexts are read from
 * the store. While tracing is off, every method returns at once without allocating. Thread-safe.
 */
final class TransactionSpans {

  private static final Logger log = LoggerFactory.getLogger(TransactionSpans.class);

  /** The maximum number of messages of one transaction to which its spans refer. */
  private static final int MAX_MESSAGES = 8;

  private static final int RECENT_GENERATION_SIZE = 2_500;

  private final Storage storage;
  private final TimeSource time;
  private final HandleGenerator handleGenerator;

  /** The traced messages by transaction. An empty list means that the transaction has none. */
  private final RecentHandleCache<List<TracedMessage>> recent =
      new RecentHandleCache<>(RECENT_GENERATION_SIZE);

  private volatile SpanRecorder recorder = SpanRecorder.NONE;

  TransactionSpans(Storage storage, TimeSource time, HandleGenerator handleGenerator) {
    this.storage = storage;
    this.time = time;
    this.handleGenerator = handleGenerator;
  }

  void recordWith(SpanRecorder spans) {
    recorder = spans;
  }

  /** Returns whether {@link #load} must be called before the transaction is decided. */
  boolean needsLoad(TxHandle handle) {
    return recorder.isEnabled() && recent.find(handle).isEmpty();
  }

  /** Caches the transaction's traced messages, unless they are cached. Blocks. */
  void load(TxHandle handle) {
    if (needsLoad(handle)) {
      try {
        storage
            .escrow()
            .get(handle.holdId())
            .ifPresent(held -> recent.put(handle, read(handle, held.message())));
      } catch (StorageException e) {
        // A span must not prevent a decision, and the store's health check reports the cause.
        log.debug("the spans of a transaction are omitted, because it cannot be read", e);
      }
    }
  }

  private List<TracedMessage> read(TxHandle handle, Message held) {
    if (!held.queueId().equals(MultiMessageCoordinator.QUEUE)) {
      return TracedMessage.of(held).stream().toList();
    }
    return handleGenerator
        .members(handle, new MultiMessageRows(storage).read(handle))
        .flatMap(id -> traced(id).stream())
        .limit(MAX_MESSAGES)
        .toList();
  }

  private Optional<TracedMessage> traced(HoldId id) {
    return storage.escrow().get(id).map(HeldMessage::message).flatMap(TracedMessage::of);
  }

  /** Reports that a half message, or the anchor of a multi-message transaction, is stored. */
  void held(TransactionStateMachine.Held held) {
    if (recorder.isEnabled() && held.batch().mutations().getFirst() instanceof Mutation.Hold hold) {
      HoldAttributes attributes = held.open().attributes();
      List<TracedMessage> messages = TracedMessage.of(hold.message()).stream().toList();
      recent.put(held.txHandle(), messages);
      record(new MessageSpan.Held(attributes.producerGroup()), messages, attributes.heldAtMs());
    }
  }

  /**
   * Reports that one more message of a transaction is stored. Calls for the same transaction never
   * overlap.
   */
  void added(MultiMessageEntry entry, long arrivedMs) {
    if (!recorder.isEnabled()) {
      return;
    }
    List<TracedMessage> added = TracedMessage.of(entry.message()).stream().toList();
    recent
        .find(entry.transaction())
        .filter(known -> !added.isEmpty() && known.size() < MAX_MESSAGES)
        .ifPresent(known -> {
          recent.remove(entry.transaction());
          recent.put(entry.transaction(), Stream.concat(known.stream(), added.stream()).toList());
        });
    record(new MessageSpan.Held(entry.producerGroup()), added, arrivedMs);
  }

  /**
   * Returns the traced messages for the span of a check-back. The messages must be read before the
   * check-back is sent, because the answer may decide the transaction before the check-back is
   * counted. Blocks.
   */
  List<TracedMessage> messagesOf(TxHandle handle) {
    if (!recorder.isEnabled()) {
      return List.of();
    }
    load(handle);
    return recent.find(handle).orElse(List.of());
  }

  void decided(DecisionRequest request, HoldAttributes attributes) {
    if (recorder.isEnabled()) {
      List<TracedMessage> messages = recent.find(request.handle()).orElse(List.of());
      recent.remove(request.handle());
      MessageSpan.Step step =
          new MessageSpan.Decided(
              attributes.producerGroup(),
              request.decision().orElseThrow() == Decision.COMMIT,
              request.decider().kind().name());
      record(step, messages, attributes.heldAtMs());
    }
  }

  /** Records a step that ends now, if it concerns a traced message. */
  void record(MessageSpan.Step step, List<TracedMessage> messages, long startMs) {
    if (!messages.isEmpty()) {
      recorder.record(new MessageSpan(step, messages, startMs, time.nowMs()));
    }
  }
}
