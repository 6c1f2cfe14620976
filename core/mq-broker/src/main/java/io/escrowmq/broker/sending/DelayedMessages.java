package io.escrowmq.broker.sending;

import io.escrowmq.broker.messages.RecallHandle;
import io.escrowmq.broker.runtime.Counters;
import io.escrowmq.broker.runtime.Ids;
import io.escrowmq.broker.runtime.Inlet;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;

/**
 * Puts messages into escrow until their delivery time, and takes them back. Non-blocking.
 *
 * <p>The hold's id follows from topic, unique key and delivery time, so that a recall handle finds
 * it. An application may send the same message object twice: the second copy gets the next id, and
 * a recall takes all of the first {@link #RECALLABLE_COPIES} copies back.
 */
public final class DelayedMessages {

  /** Copies of one message with one delivery time, or retries of one, that can be found. */
  public static final int RECALLABLE_COPIES = 8;

  private final Inlet inlet;
  private final Ids ids;
  private final DelayedDelivery delivery;
  private final Counters counters;

  public DelayedMessages(Inlet inlet, Ids ids, DelayedDelivery delivery, Counters counters) {
    this.inlet = inlet;
    this.ids = ids;
    this.delivery = delivery;
    this.counters = counters;
  }

  /** Holds the message, findable by its unique key, and writes the audit record if there is one. */
  CompletionStage<HoldId> hold(
      QueueId queue,
      Message message,
      String uniqueKey,
      long deliverAtMs,
      Optional<Mutation> record) {
    return holdCopy(
        new Wanted(queue, message, deliverAtMs, record),
        copy -> Ids.ofDelayed(queue.topic(), uniqueKey, deliverAtMs, copy),
        0);
  }

  /**
   * Holds a message under an id that stands for it alone.
   *
   * @return completes with what was done, or with what is known of that id already
   */
  CompletionStage<Outcome> holdOnce(HoldId id, Message message, long deliverAtMs) {
    return write(id, new Wanted(message.queueId(), message, deliverAtMs, Optional.empty()));
  }

  /** A message to be held, and what is written with it. */
  private record Wanted(
      QueueId queue, Message message, long deliverAtMs, Optional<Mutation> record) {}

  /**
   * Holds the next attempt of a message.
   *
   * @param position address of the message that was given back: whoever follows it finds this one
   */
  public CompletionStage<HoldId> holdForRetry(
      QueueId queue, Message message, long position, long deliverAtMs) {
    return holdCopy(
        new Wanted(queue, message, deliverAtMs, Optional.empty()),
        copy -> Ids.ofRetry(queue.topic(), position, copy),
        0);
  }

  /** Takes a message back. Repeating it succeeds again. */
  public CompletionStage<String> recall(RecallHandle handle) {
    WriteBatch.Builder batch = WriteBatch.builder();
    for (int copy = 0; copy < RECALLABLE_COPIES; copy++) {
      batch.add(
          new Mutation.Discard(
              Ids.ofDelayed(handle.topic(), handle.uniqueKey(), handle.deliverAtMs(), copy)));
    }
    return inlet.write(batch.build(), 0, receipt -> recalled(handle, receipt));
  }

  private String recalled(RecallHandle handle, WriteReceipt receipt) {
    boolean gone = false;
    for (Outcome outcome : receipt.outcomes()) {
      if (outcome.result() == Outcome.Result.APPLIED) {
        counters.recalled.increment();
        gone = true;
      } else if (outcome.result() == Outcome.Result.ALREADY_DISCARDED) {
        gone = true;
      }
    }
    if (!gone) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "message " + handle.uniqueKey() + " was delivered already or never delayed",
          "A message can be recalled only before its delivery time.");
    }
    return handle.uniqueKey();
  }

  private CompletionStage<HoldId> holdCopy(Wanted wanted, IntFunction<HoldId> idOf, int copy) {
    HoldId id = copy < RECALLABLE_COPIES ? idOf.apply(copy) : ids.fresh();
    return write(id, wanted)
        .thenCompose(held ->
            isFresh(held)
                ? CompletableFuture.completedFuture(id)
                : holdCopy(wanted, idOf, copy + 1));
  }

  /** Whether it was held just now: else another message had that id. */
  static boolean isFresh(Outcome held) {
    return held.result() == Outcome.Result.APPLIED;
  }

  private CompletionStage<Outcome> write(HoldId id, Wanted wanted) {
    long deliverAtMs = wanted.deliverAtMs();
    WriteBatch.Builder batch = WriteBatch.builder();
    batch.add(
        new Mutation.Hold(
            id, wanted.queue(), wanted.message(), HoldKind.DELAY, deliverAtMs, Bytes.EMPTY));
    // The next copy writes the same row again.
    wanted.record().ifPresent(batch::add);
    return inlet.write(
        batch.build(),
        wanted.message().size(),
        receipt -> {
          Outcome held = receipt.outcome(0);
          if (isFresh(held)) {
            counters.heldDelayed.increment();
            delivery.expect(id, deliverAtMs);
          }
          return held;
        });
  }
}
