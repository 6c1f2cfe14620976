package io.escrowmq.broker.sending;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.messages.RecallHandle;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.DelayedMessageLookups;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Ends a delay before its time: discards delayed messages for operators, and for producers that
 * cancel or recall them, and delivers them early for operators. Each write requires that the
 * message is still held, so only one of these and the timer takes effect. Thread-safe.
 */
public final class DelayedMessageCanceller {

  /**
   * The property that makes a delayed message a cancellation (source: Apache RocketMQ 5.x, {@code
   * TimerMessageStore}). The value is the target's unique key, optionally after {@code topic+}.
   */
  private static final String TARGET = "TIMER_DEL_UNIQKEY";

  /** RocketMQ matches delivery times by timer slot, which is one second by default. */
  private static final long TIME_TOLERANCE_MS = 1_000;

  private final MessageWriter messageWriter;
  private final Escrow escrow;
  private final Executor workers;
  private final StoredAuditLog audit;
  private final BrokerCounters counters;
  private final Recorder recorder;

  /** Builds the rows by which lookups find a discarded message. */
  public interface Recorder {
    /** Returns the rows; {@code detail} names the author and the reason. */
    List<Mutation> rowsOf(HeldMessage held, String detail);
  }

  public DelayedMessageCanceller(
      MessageWriter messageWriter,
      Executor workers,
      StoredAuditLog audit,
      BrokerCounters counters,
      Recorder recorder) {
    this.messageWriter = messageWriter;
    this.escrow = messageWriter.storage().escrow();
    this.workers = workers;
    this.audit = audit;
    this.counters = counters;
    this.recorder = recorder;
  }

  /** Returns the delayed message with this hold id, if the message is still waiting. Blocks. */
  public Optional<HeldMessage> find(String id) {
    HoldId hold =
        BrokerExceptions.translate(
            () -> HoldId.parse(id), "Use an id from the list of delayed messages.");
    return escrow.get(hold).filter(it -> it.entry().kind() == HoldKind.DELAY);
  }

  /** See {@link io.escrowmq.spi.protocol.letters.MessageDesk#cancelDelayed}. Blocks. */
  public HeldMessage cancel(String id, boolean preview) {
    HeldMessage held = find(id).orElseThrow(() -> notWaiting(id));
    requireCancellable(held);
    if (!preview
        && !discard(
            List.of(held), Optional.of(auditRecord("message.cancel", held)), byOperator())) {
      throw notWaiting(id);
    }
    return held;
  }

  /** See {@link io.escrowmq.spi.protocol.letters.MessageDesk#deliverDelayed}. Blocks. */
  public HeldMessage deliver(String id, boolean preview) {
    HeldMessage held = find(id).orElseThrow(() -> notWaiting(id));
    requireDeliverable(held);
    if (!preview) {
      HoldId hold = held.entry().id();
      WriteBatch batch =
          WriteBatch.of(
              new Mutation.RequireHeld(hold),
              new Mutation.Release(hold),
              auditRecord("message.deliver", held));
      if (!messageWriter.writeAndWait(batch).applied()) {
        throw notWaiting(id);
      }
      counters.releasedDelayed.increment();
    }
    return held;
  }

  private static void requireDeliverable(HeldMessage held) {
    if (MessageOrigin.isRetry(held.message().topic())) {
      throw BrokerExceptions.illegalOperation(
          "a retry is not delivered as a delayed message",
          "Wait for the retry. If the message blocks an ordering key, run './mq group retry'.");
    }
    if (held.message().topic().equals(SagaDesk.TOPIC)) {
      throw BrokerExceptions.illegalOperation(
          "a saga's message cannot be delivered early, because its permissions depend on the saga's steps",
          "Recall the message with its recall handle, and send it again without a delay.");
    }
  }

  private static BrokerException notWaiting(String id) {
    return new BrokerException(
        ErrorCode.MESSAGE_NOT_FOUND,
        "no delayed message with the id " + id + " is waiting",
        "The message may have been delivered or cancelled already.");
  }

  private static String byOperator() {
    Author author = Author.current();
    return "cancelled by "
        + (author.user().isEmpty() ? "an operator" : author.user())
        + (author.reason().isEmpty() ? "" : ": " + author.reason());
  }

  /** Discards the copies of a handle's message, and returns its id. Idempotent. Does not block. */
  CompletionStage<String> recall(RecallHandle handle) {
    return CompletableFuture.supplyAsync(() -> discardRecalled(handle), workers);
  }

  private String discardRecalled(RecallHandle handle) {
    List<HoldId> ids = DelayedMessageWriter.holdsOf(handle);
    // An attempt fails only if one of the copies has just ended.
    for (int attempt = 0; attempt < ids.size(); attempt++) {
      List<HeldMessage> copies = ids.stream().flatMap(id -> escrow.get(id).stream()).toList();
      if (copies.isEmpty()) {
        break;
      }
      if (discard(copies, Optional.empty(), "recalled with its handle")) {
        return handle.uniqueKey();
      }
    }
    if (ids.stream().noneMatch(id -> escrow.status(id).state() == HoldStatus.State.DISCARDED)) {
      throw BrokerExceptions.illegalOperation(
          "message " + handle.uniqueKey() + " was delivered already or never delayed",
          "A message can be recalled only before its delivery time.");
    }
    return handle.uniqueKey();
  }

  private Mutation auditRecord(String action, HeldMessage held) {
    Map<String, ?> before =
        Map.of(
            "key",
            held.message().uniqueKey().orElse(""),
            "dueAt",
            Instant.ofEpochMilli(held.entry().wakeAtMs()).toString());
    return audit.record(action, held.message().topic(), before, Map.of());
  }

  /** Whether a new message is a cancellation. A consumer's copy for a retry never is. */
  static boolean isCancellation(SendRequest request, PropertyScan scan) {
    return scan.hasDelay()
        && !MessageOrigin.isRetryOrDeadLetter(request.topic())
        && MessageProperties.find(request.propertiesText(), TARGET).isPresent();
  }

  /** Rejects a cancellation on a path that would store it as a message. */
  static void checkOrigin(SendRequest request, PropertyScan scan, SendOrigin origin) {
    if (isCancellation(request, scan) && (origin != SendOrigin.CLIENT || scan.isTransactional())) {
      throw BrokerExceptions.illegalMessage(
          "a cancellation (property " + TARGET + ") must be a single plain send",
          "Send the cancellation without a transaction, a batch or an idempotency key.");
    }
  }

  /**
   * Discards the target of a cancellation. The cancellation itself is not stored. Does not block.
   *
   * @param record the audit record if an operator sends the cancellation
   */
  CompletionStage<SendReceipt> cancelTarget(
      AdmittedMessage cancellation, Optional<Mutation> record) {
    String topic = cancellation.queue().topic();
    String value = MessageProperties.find(cancellation.propertiesText(), TARGET).orElseThrow();
    String key = value.startsWith(topic + "+") ? value.substring(topic.length() + 1) : value;
    RecallHandle target = new RecallHandle(topic, "", cancellation.deliverAtMs(), key);
    String detail = record.isPresent() ? byOperator() : "cancelled by a producer";
    return BrokerExceptions.unwrapped(
        CompletableFuture.supplyAsync(
            () ->
                SendReceipts.ofHeld(
                    cancellation.queue().queue(),
                    discardAll(target, record, detail),
                    cancellation.uniqueKey(),
                    Optional.empty()),
            workers));
  }

  private HoldId discardAll(RecallHandle target, Optional<Mutation> record, String detail) {
    List<HoldId> ids = DelayedMessageWriter.holdsOf(target);
    List<HeldMessage> copies = ids.stream().flatMap(id -> escrow.get(id).stream()).toList();
    boolean discarded = escrow.status(ids.getFirst()).state() == HoldStatus.State.DISCARDED;
    if (copies.isEmpty() && !discarded) {
      long atMs = target.deliverAtMs();
      copies =
          DelayedMessageLookups.dueBetween(
                  escrow,
                  target.topic(),
                  Math.max(0, atMs - TIME_TOLERANCE_MS),
                  atMs + TIME_TOLERANCE_MS)
              .filter(it -> it.message().uniqueKey().equals(Optional.of(target.uniqueKey())))
              .toList();
    }
    copies.forEach(DelayedMessageCanceller::requireCancellable);
    for (HeldMessage copy : copies) {
      discarded |= discard(List.of(copy), record, detail);
    }
    if (!discarded) {
      throw BrokerExceptions.illegalOperation(
          "no message "
              + target.uniqueKey()
              + " of topic "
              + target.topic()
              + " is waiting on this broker for the cancellation's delivery time",
          "Send the cancellation before the message is due, to the message's queue, and with the message's delivery time.");
    }
    return ids.getFirst();
  }

  private static void requireCancellable(HeldMessage held) {
    if (MessageOrigin.isRetry(held.message().topic())) {
      throw BrokerExceptions.illegalOperation(
          "a retry cannot be cancelled",
          "Let the message become a dead letter, and purge the dead letter.");
    }
    if (held.message().topic().equals(SagaDesk.TOPIC)) {
      throw BrokerExceptions.illegalOperation(
          "a saga's message cannot be cancelled, because its permissions depend on the saga's steps",
          "Recall the message with its recall handle.");
    }
    // The sign bit is set in every hold id except those of transactions.
    if (held.entry().id().high() >= 0) {
      throw BrokerExceptions.illegalOperation(
          "the message belongs to a committed transaction, and a commit is never reversed",
          "Send a message that compensates for this one.");
    }
  }

  /** Discards none, and returns false, if one has been delivered or discarded in the meantime. */
  private boolean discard(List<HeldMessage> copies, Optional<Mutation> record, String detail) {
    WriteBatch.Builder batch = WriteBatch.builder();
    for (HeldMessage copy : copies) {
      HoldId id = copy.entry().id();
      batch.add(new Mutation.RequireHeld(id)).add(new Mutation.Discard(id));
      recorder.rowsOf(copy, detail).forEach(batch::add);
    }
    record.ifPresent(batch::add);
    boolean applied = messageWriter.writeAndWait(batch.build()).applied();
    if (applied) {
      counters.recalled.add(copies.size());
    }
    return applied;
  }
}
