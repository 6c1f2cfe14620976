package io.escrowmq.broker.writes;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Receipts;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Numbers delayed messages in the order in which they are sent or committed, and reports them once
 * they are stored. The store orders holds with the same time by id, which is a hash. The number is
 * appended to the hold's attributes; see {@code docs/internals/formats/transaction-attributes.md}.
 * Thread-safe and non-blocking.
 */
public final class DelaySequencer {

  private static final String TABLE = "delay-sequence";
  private static final Bytes EPOCH_KEY = Bytes.utf8("epoch");
  private static final int COUNTER_BITS = 40;
  private static final int MAGIC = 0xFF534551;
  private static final int SUFFIX_BYTES = Long.BYTES + Integer.BYTES;

  /** The high bits of the numbers. Each start has a higher epoch, so the order needs no clock. */
  private final long epoch;

  private final AtomicLong lastSequence;
  private volatile boolean epochStored;
  private volatile Consumer<List<WrittenHold>> listener = _ -> {};

  DelaySequencer(Tables tables) {
    epoch =
        1
            + tables
                .get(TABLE, EPOCH_KEY)
                .map(row -> ByteBuffer.wrap(row.value().toArray()).getLong())
                .orElse(0L);
    lastSequence = new AtomicLong(epoch << COUNTER_BITS);
  }

  /**
   * Sets the receiver of each stored batch's delayed messages. It runs as soon as the write's
   * outcome is known, and must not block.
   */
  public void setListener(Consumer<List<WrittenHold>> receiver) {
    listener = receiver;
  }

  CompletionStage<WriteReceipt> write(
      WriteBatch batch, Function<WriteBatch, CompletionStage<WriteReceipt>> writer) {
    for (Mutation mutation : batch.mutations()) {
      if (scheduledBy(mutation) != null) {
        return writeNumbered(batch, writer);
      }
    }
    return writer.apply(batch);
  }

  private CompletionStage<WriteReceipt> writeNumbered(
      WriteBatch batch, Function<WriteBatch, CompletionStage<WriteReceipt>> writer) {
    List<Mutation> numbered = batch.mutations().stream().map(this::numbered).toList();
    List<Mutation> all = new ArrayList<>(numbered);
    boolean withEpoch = !epochStored && all.size() < WriteBatch.MAX_MUTATIONS;
    if (withEpoch) {
      all.add(
          new Mutation.Put(
              TABLE,
              EPOCH_KEY,
              Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(epoch).array())));
    }
    CompletionStage<WriteReceipt> written =
        Receipts.whenSettled(
            writer.apply(new WriteBatch(all, batch.durability(), batch.patient(), batch.large())),
            (receipt, failure) -> {
              if (receipt != null && receipt.applied()) {
                onApplied(numbered, withEpoch, receipt);
              } else if (Receipts.isInDoubt(failure)) {
                onInDoubt(numbered);
              }
            });
    return Receipts.follow(
        written,
        receipt ->
            new WriteReceipt(
                receipt.applied(),
                receipt.storeTimeMs(),
                receipt.outcomes().subList(0, numbered.size())));
  }

  private void onApplied(List<Mutation> mutations, boolean withEpoch, WriteReceipt receipt) {
    if (withEpoch) {
      epochStored = true;
    }
    List<WrittenHold> stored = new ArrayList<>();
    for (int i = 0; i < mutations.size(); i++) {
      ScheduledHold hold = scheduledBy(mutations.get(i));
      if (hold != null && receipt.outcome(i).result() == Outcome.Result.APPLIED) {
        stored.add(
            new WrittenHold(
                hold, mutations.get(i) instanceof Mutation.Hold it ? it.queue() : null, false));
      }
    }
    listener.accept(stored);
  }

  private void onInDoubt(List<Mutation> mutations) {
    listener.accept(
        mutations.stream()
            .flatMap(it -> Stream.ofNullable(scheduledBy(it)))
            .map(it -> new WrittenHold(it, null, true))
            .toList());
  }

  private static @Nullable ScheduledHold scheduledBy(Mutation mutation) {
    if (mutation instanceof Mutation.Hold it
        && it.kind() == HoldKind.DELAY
        && it.wakeAtMs() != Mutation.Hold.NEVER) {
      return new ScheduledHold(it.wakeAtMs(), sequenceOf(it.attributes()), it.id());
    }
    return mutation instanceof Mutation.Reschedule it && it.kind() == HoldKind.DELAY
        ? new ScheduledHold(it.wakeAtMs(), sequenceOf(it.attributes()), it.id())
        : null;
  }

  private Mutation numbered(Mutation mutation) {
    ScheduledHold hold = scheduledBy(mutation);
    if (hold == null || hold.sequence() != 0) {
      return mutation;
    }
    return switch (mutation) {
      case Mutation.Hold it ->
          new Mutation.Hold(
              it.id(),
              it.queue(),
              it.message(),
              it.kind(),
              it.wakeAtMs(),
              withNextSequence(it.attributes()));
      case Mutation.Reschedule it ->
          new Mutation.Reschedule(
              it.id(), it.kind(), it.wakeAtMs(), withNextSequence(it.attributes()));
      default -> mutation;
    };
  }

  private Bytes withNextSequence(Bytes attributes) {
    return Bytes.wrap(
        ByteBuffer.allocate(attributes.size() + SUFFIX_BYTES)
            .put(attributes.toArray())
            .putLong(lastSequence.incrementAndGet())
            .putInt(MAGIC)
            .array());
  }

  static long sequenceOf(Bytes attributes) {
    ByteBuffer in = ByteBuffer.wrap(attributes.toArray());
    int at = attributes.size() - SUFFIX_BYTES;
    return at >= 0 && in.getInt(at + Long.BYTES) == MAGIC ? in.getLong(at) : 0;
  }
}
