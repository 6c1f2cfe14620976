package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Writes consecutive appends to one queue as record batches, if the engine supports them. The
 * receipt has the outcomes of the original mutations, so a test needs no other change.
 */
public final class RecordBatchPacker {

  private RecordBatchPacker() {}

  /**
   * Like {@link Storage#write}, but first packs consecutive appends to one queue into record
   * batches.
   */
  public static CompletionStage<WriteReceipt> write(Storage storage, WriteBatch batch) {
    if (!storage.capabilities().contains(Capability.RECORD_BATCHES)) {
      return storage.write(batch);
    }
    List<Mutation> packed = new ArrayList<>();
    List<Mutation> mutations = batch.mutations();
    for (int next = 0; next < mutations.size(); next += countOf(packed.getLast())) {
      packed.add(pack(mutations.subList(next, mutations.size())));
    }
    CompletableFuture<WriteReceipt> result = new CompletableFuture<>();
    storage
        .write(new WriteBatch(packed, batch.durability(), batch.patient(), batch.large()))
        .whenComplete((receipt, failure) -> {
          if (failure == null) {
            result.complete(expand(receipt, packed));
          } else {
            result.completeExceptionally(failure);
          }
        });
    return result;
  }

  /**
   * Packs the leading appends to one queue into a record batch. Returns the first mutation
   * unchanged if fewer than two appends can be packed.
   */
  private static Mutation pack(List<Mutation> mutations) {
    if (!(mutations.getFirst() instanceof Mutation.Append first)) {
      return mutations.getFirst();
    }
    RecordBatchBuilder builder = RecordBatchBuilder.withOwnIds(first.message().bornTimeMs());
    for (Mutation mutation : mutations) {
      if (!(mutation instanceof Mutation.Append(var queue, Message message))
          || !queue.equals(first.queue())
          || !builder.add(
              message.flag(), message.bornTimeMs(), message.propertiesText(), message.body())) {
        break;
      }
    }
    if (builder.count() < 2) {
      return first;
    }
    Message envelope =
        first.message().toBuilder().propertiesText("").body(builder.build()).buildRecordBatch();
    return new Mutation.Append(first.queue(), envelope);
  }

  private static int countOf(Mutation mutation) {
    return mutation instanceof Mutation.Append append
        ? RecordBatch.messageCount(append.message())
        : 1;
  }

  private static WriteReceipt expand(WriteReceipt receipt, List<Mutation> packed) {
    List<Outcome> outcomes = new ArrayList<>();
    for (int i = 0; i < packed.size(); i++) {
      Outcome first = receipt.outcome(i);
      outcomes.add(first);
      for (int entry = 1; entry < countOf(packed.get(i)); entry++) {
        outcomes.add(
            receipt.applied()
                ? Outcome.appended(first.queueOffset() + entry, first.position() + entry)
                : first);
      }
    }
    return new WriteReceipt(receipt.applied(), receipt.storeTimeMs(), outcomes);
  }
}
