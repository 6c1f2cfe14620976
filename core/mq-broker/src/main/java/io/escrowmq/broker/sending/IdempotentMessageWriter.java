package io.escrowmq.broker.sending;

import io.escrowmq.broker.layouts.KeyHandover;
import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.MessageMetadata;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.ArchiveTier;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.engine.TieredIndex;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Stores messages exactly once, under hold ids derived from their idempotency keys. The store
 * remembers which holds it has released, even after a restart or failover. Non-blocking.
 *
 * <p>A message that is visible immediately is held and released in one batch. A message with a
 * delivery time is only held, under a different kind of id; otherwise an undelayed message with the
 * same key would release it early.
 */
public final class IdempotentMessageWriter {

  private final MessageAdmission admission;
  private final KeyHandover keyHandover;
  private final BrokerRuntime runtime;
  private final MessageWriter messageWriter;
  private final DelayedMessageWriter delayed;
  private final BrokerCounters counters;

  public IdempotentMessageWriter(
      MessageAdmission admission,
      KeyHandover keyHandover,
      BrokerRuntime runtime,
      MessageWriter messageWriter,
      DelayedMessageWriter delayed,
      BrokerCounters counters) {
    this.admission = admission;
    this.keyHandover = keyHandover;
    this.runtime = runtime;
    this.messageWriter = messageWriter;
    this.delayed = delayed;
    this.counters = counters;
  }

  /** Admits a message and stores it, unless a message with the same key is already stored. */
  public CompletionStage<SentOnce> send(SendRequest request, SendKey key, SendOrigin origin) {
    boolean hasDelay = new PropertyScan(request.propertiesText()).hasDelay();
    HoldId id = IdGenerator.ofKey(key, hasDelay);
    try {
      return admission.withTopic(
          keyHandover.check(request, id),
          origin,
          (valid, topic) -> store(valid, topic, id, hasDelay, origin));
    } catch (BrokerException e) {
      if (e.code() != ErrorCode.STALE_LAYOUT) {
        throw e;
      }
      return findFirstSend(request, id, origin, e);
    }
  }

  /** Returns the result of the key's send before a resize, or else fails with the refusal. */
  private CompletionStage<SentOnce> findFirstSend(
      SendRequest request, HoldId id, SendOrigin origin, BrokerException refusal) {
    // The message is only compared, and this shard may no longer have its topic.
    Message resent = admission.encodeUnchecked(request, origin, IdGenerator.uniqueKeyOf(id));
    return CompletableFuture.supplyAsync(
            () -> messageWriter.storage().escrow().status(id), runtime.workers())
        .thenCompose(status ->
            status.state() == HoldStatus.State.UNKNOWN
                ? CompletableFuture.failedStage(refusal)
                : compare(id, resent))
        .thenApply(sent -> counted(resent, sent));
  }

  private CompletionStage<SentOnce> store(
      SendRequest request, TopicConfig topic, HoldId id, boolean hasDelay, SendOrigin origin) {
    QueueId queue = admission.queueFor(request, topic);
    AdmittedMessage admitted =
        admission.admit(request, topic, queue, origin, () -> IdGenerator.uniqueKeyOf(id));
    Message message = admitted.encode();
    // Hold the message even if its delivery time has passed, so that a retry looks for it under the
    // same id.
    CompletionStage<SentOnce> storing =
        hasDelay
            ? hold(id, message, Math.max(runtime.time().nowMs(), admitted.deliverAtMs()))
            : append(id, message);
    return storing.thenApply(sent -> counted(message, sent));
  }

  private SentOnce counted(Message message, SentOnce sent) {
    if (sent instanceof SentOnce.Stored stored) {
      if (stored.repeated()) {
        counters.repeated.increment();
      } else {
        counters.sent(message.topic(), 1, message.size());
      }
    }
    return sent;
  }

  /** Stores a message that is visible immediately. */
  private CompletionStage<SentOnce> append(HoldId id, Message message) {
    Mutation hold =
        new Mutation.Hold(
            id, message.queueId(), message, HoldKind.DELAY, Mutation.Hold.NEVER, Bytes.EMPTY);
    return messageWriter
        .write(WriteBatch.of(hold, new Mutation.Release(id)), message.size(), receipt -> receipt)
        .thenCompose(receipt ->
            DelayedMessageWriter.isFresh(receipt.outcome(0))
                ? stored(
                    SendReceipts.of(
                        message.queue(), receipt.outcome(1), message.uniqueKey().orElse("")))
                : compare(id, message));
  }

  /** Stores a message that becomes visible at the given time. */
  private CompletionStage<SentOnce> hold(HoldId id, Message message, long deliverAtMs) {
    return delayed
        .holdOnce(id, message, deliverAtMs)
        .thenCompose(held ->
            DelayedMessageWriter.isFresh(held)
                ? stored(heldReceipt(message, id))
                : compare(id, message));
  }

  private static CompletionStage<SentOnce> stored(SendReceipt receipt) {
    return CompletableFuture.completedStage(new SentOnce.Stored(receipt, false));
  }

  /**
   * Checks whether the message that already has the hold id is the resent message, or a different
   * message with the same idempotency key.
   */
  private CompletionStage<SentOnce> compare(HoldId id, Message resent) {
    return CompletableFuture.supplyAsync(
        () -> {
          Optional<Message> held =
              messageWriter.storage().escrow().get(id).map(HeldMessage::message);
          return held.isPresent()
              ? compareContents(held.get(), resent, heldReceipt(held.get(), id))
              : visible(id, resent)
                  .map(it -> compareContents(it, resent, SendReceipts.of(it)))
                  .orElseGet(SentOnce.Deleted::new);
        },
        runtime.workers());
  }

  /**
   * Compares the content that the application supplied, except for the delivery time, which may
   * have been relative, and the trace context.
   */
  private static SentOnce compareContents(Message first, Message resent, SendReceipt receipt) {
    PlainMessage stored = contentOf(first);
    PlainMessage repeated = contentOf(resent);
    return MessageMetadata.isRepetition(stored.properties(), repeated.properties())
            && stored.equals(repeated.withProperties(stored.properties()))
        ? new SentOnce.Stored(receipt, true)
        : new SentOnce.OtherMessage(receipt.uniqueKey());
  }

  /**
   * Returns the content to compare, without the delivery time and the sending user. The user is
   * omitted because a device's message that an older server version stored lacks that property.
   */
  private static PlainMessage contentOf(Message message) {
    PlainMessage content = PlainMessage.of(message).withDeliverAtMs(0);
    Map<String, String> properties = new HashMap<>(content.properties());
    properties.remove(PropertyNames.SENDER_USER);
    return content.withProperties(properties);
  }

  private Optional<Message> visible(HoldId id, Message resent) {
    Storage storage = messageWriter.storage();
    HoldStatus status = storage.escrow().status(id);
    Optional<Message> atPosition =
        status.position() >= 0 ? storage.log().at(status.position()) : Optional.empty();
    // An archived message is found by position only while it is cached.
    if (atPosition
        .filter(it -> it.queueOffset() >= storage.archive().localStartOffset(it.queueId()))
        .isPresent()) {
      return atPosition;
    }
    // Fall back to a search by unique key. A message gets a new position when it moves into a
    // block, and a store that an older server version copied lacks the positions of released holds.
    String uniqueKey = resent.uniqueKey().orElse("");
    long fromMs = Math.max(0, status.decidedAtMs());
    return MessageLookups.byUniqueKey(storage.index(), resent.topic(), uniqueKey, fromMs, 1)
        .stream()
        .findFirst()
        .or(() -> archived(resent.topic(), uniqueKey, status.decidedAtMs()));
  }

  /** Reads only the object with the time of the release, which is the message's store time. */
  private Optional<Message> archived(String topic, String uniqueKey, long releasedAtMs) {
    MessageIndex.Query query =
        new MessageIndex.Query(
            topic,
            MessageIndex.Field.UNIQUE_ID,
            uniqueKey,
            releasedAtMs,
            releasedAtMs,
            1,
            Optional.of(ArchiveTier.SEARCH_START));
    return BrokerExceptions.translate(() -> TieredIndex.of(messageWriter.storage()).find(query))
        .messages()
        .stream()
        .findFirst();
  }

  private static SendReceipt heldReceipt(Message message, HoldId id) {
    return SendReceipts.ofHeld(
        message.queue(), id, message.uniqueKey().orElse(""), Optional.empty());
  }
}
