package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.RecordBatchPacker;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** Generates random writes of all kinds from a seed. */
final class RandomWorkload {

  static final QueueId ORDERS = new QueueId("orders", 0);
  static final QueueId NUMBERED = new QueueId("numbered", 0);
  static final String TABLE = "t";

  private static final List<QueueId> QUEUES =
      List.of(ORDERS, new QueueId("orders", 1), new QueueId("payments", 0));
  private static final int IDS = 900;

  private final Random random;

  RandomWorkload(long seed) {
    random = new Random(seed);
  }

  /** Writes batches, and waits for all of them. */
  void write(Storage storage, int batches) {
    List<CompletableFuture<WriteReceipt>> receipts = new ArrayList<>();
    for (int i = 0; i < batches; i++) {
      receipts.add(RecordBatchPacker.write(storage, next()).toCompletableFuture());
    }
    receipts.forEach(RandomWorkload::await);
  }

  /** Writes batches. The future completes when each batch has succeeded or failed. */
  CompletableFuture<Void> attempt(Storage storage, int batches) {
    CompletableFuture<?>[] answers = new CompletableFuture<?>[batches];
    for (int i = 0; i < batches; i++) {
      answers[i] =
          RecordBatchPacker.write(storage, next())
              .toCompletableFuture()
              .handle((receipt, failure) -> true);
    }
    return CompletableFuture.allOf(answers).orTimeout(1, TimeUnit.MINUTES);
  }

  /** A batch of one to five mutations, some of which have nothing to change. */
  WriteBatch next() {
    WriteBatch.Builder batch = WriteBatch.builder();
    for (int i = random.nextInt(5); i >= 0; i--) {
      batch.add(mutation());
    }
    return batch.build();
  }

  private Mutation mutation() {
    QueueId queue = QUEUES.get(random.nextInt(QUEUES.size()));
    HoldId id = new HoldId(random.nextInt(IDS), 1);
    return switch (random.nextInt(8)) {
      case 0, 1, 2 -> append(queue, random.nextInt(3000));
      case 3, 4 ->
          new Mutation.Hold(
              id,
              queue,
              SampleMessages.sized(queue, random.nextInt(2000)),
              HoldKind.TRANSACTION,
              random.nextInt(1000),
              Bytes.EMPTY);
      case 5 -> new Mutation.Release(id);
      case 6 -> new Mutation.Discard(id);
      default -> put("k" + random.nextInt(20), "v" + random.nextInt());
    };
  }

  static Mutation append(QueueId queue, int bytes) {
    return new Mutation.Append(queue, SampleMessages.sized(queue, bytes));
  }

  static Mutation put(String key, String value) {
    return new Mutation.Put(TABLE, Bytes.utf8(key), Bytes.utf8(value));
  }

  /** Waits for a receipt; throws what the write failed with. */
  static WriteReceipt await(CompletableFuture<WriteReceipt> receipt) {
    try {
      return receipt.orTimeout(1, TimeUnit.MINUTES).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  static WriteReceipt write(Storage storage, Mutation... mutations) {
    return await(storage.write(WriteBatch.of(mutations)).toCompletableFuture());
  }
}
