package io.escrowmq.database.store.rows;

import io.escrowmq.spi.storage.BatchLimits;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch that is within all limits, with its messages copied into columns.
 *
 * @param mutations the original mutations; read their messages from {@code rows}, which has copies
 * @param rows the message of each append and hold; null for other mutations
 * @param durable whether the commit must reach the disk
 * @param patient whether the batch may wait briefly for another batch
 * @param bytes the total size of messages, keys and values
 */
public record PreparedBatch(
    List<Mutation> mutations,
    List<@Nullable MessageRow> rows,
    boolean durable,
    boolean patient,
    long bytes) {

  /**
   * Validates and copies a batch.
   *
   * @throws StorageException.TooLarge if a size is over its limit
   * @throws IllegalArgumentException if a mutation is inconsistent or names an invalid table
   */
  public static PreparedBatch of(WriteBatch batch, Durability fallback) {
    Durability durability = batch.durability().orElse(fallback);
    requireKnown(durability);
    long bytes = BatchLimits.check(batch);
    @Nullable MessageRow[] rows = new MessageRow[batch.mutations().size()];
    for (int i = 0; i < rows.length; i++) {
      rows[i] = rowOf(batch.mutations().get(i));
    }
    return new PreparedBatch(
        batch.mutations(),
        Arrays.asList(rows),
        durability != Durability.WRITTEN,
        batch.patient(),
        bytes);
  }

  /** Rejects a durability that this engine does not support. */
  public static void requireKnown(Durability durability) {
    if (durability == Durability.REPLICATED) {
      throw new IllegalArgumentException(
          "this engine does not manage replicas: let the database replicate, and choose"
              + " durability written or durable");
    }
  }

  /** Returns the message of the mutation at the index, which must be an append or a hold. */
  public MessageRow row(int index) {
    MessageRow row = rows.get(index);
    if (row == null) {
      throw new IllegalStateException("mutation " + index + " carries no message");
    }
    return row;
  }

  private static @Nullable MessageRow rowOf(Mutation mutation) {
    return switch (mutation) {
      case Mutation.Append append -> row(append.message());
      case Mutation.Hold hold -> row(hold.message());
      case Mutation.Restore.Visible visible -> row(visible.message());
      case Mutation.Restore.Held held -> row(held.message());
      default -> null;
    };
  }

  private static MessageRow row(Message message) {
    if (message.topic().indexOf('\0') >= 0) {
      throw new IllegalArgumentException(
          "a topic name must not contain NUL characters, because databases cannot store them");
    }
    return MessageRow.of(message);
  }
}
