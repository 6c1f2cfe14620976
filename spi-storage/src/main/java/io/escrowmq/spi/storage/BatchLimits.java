package io.escrowmq.spi.storage;

/** Validates batches for engines, before any mutation is applied. Stateless. */
public final class BatchLimits {

  private static final int MAX_TABLE_NAME = 64;

  private BatchLimits() {}

  /**
   * Checks a batch against the limits of the SPI and returns the total size of its messages, keys
   * and values in bytes.
   *
   * @throws StorageException.TooLarge if a size exceeds its limit
   * @throws IllegalArgumentException if a mutation is inconsistent or has an invalid table name
   */
  public static long check(WriteBatch batch) {
    return check(batch, false);
  }

  /**
   * Like {@link #check(WriteBatch)}, for an engine that may have {@link Capability#RECORD_BATCHES}.
   *
   * @param recordBatches whether appends may contain envelopes
   */
  public static long check(WriteBatch batch, boolean recordBatches) {
    size(
        "the list of mutations",
        batch.mutations().size(),
        batch.large() ? WriteBatch.MAX_LARGE_MUTATIONS : WriteBatch.MAX_MUTATIONS);
    long total = 0;
    for (Mutation mutation : batch.mutations()) {
      total +=
          recordBatches && mutation instanceof Mutation.Append append
              ? addressed(append.queue(), append.message())
              : check(mutation);
    }
    size("the batch", total, WriteBatch.MAX_BYTES);
    return total;
  }

  private static long check(Mutation mutation) {
    // Most mutations are appends, and a type test is cheaper than a switch.
    if (mutation instanceof Mutation.Append append) {
      return message(append.queue(), append.message());
    }
    return switch (mutation) {
      case Mutation.Append append -> message(append.queue(), append.message());
      case Mutation.Hold hold -> {
        attributes(hold.attributes());
        yield message(hold.queue(), hold.message());
      }
      case Mutation.Reschedule change -> attributes(change.attributes());
      case Mutation.Put put -> {
        size("the value", put.value().size(), Tables.MAX_VALUE_BYTES);
        yield key(put.table(), put.key()) + put.value().size();
      }
      case Mutation.Delete delete -> key(delete.table(), delete.key());
      case Mutation.Require require -> key(require.table(), require.key());
      case Mutation.Restore.Visible visible -> message(visible.queue(), visible.message());
      case Mutation.Restore.Held held -> {
        attributes(held.entry().attributes());
        yield message(held.entry().queue(), held.message());
      }
      case Mutation.Restore.Begin ignored -> 0;
      case Mutation.Restore.Decided ignored -> 0;
      case Mutation.Release ignored -> 0;
      case Mutation.Discard ignored -> 0;
      case Mutation.Trim ignored -> 0;
      case Mutation.RequireHeld ignored -> 0;
      case Mutation.Fence ignored -> 0;
    };
  }

  private static long message(QueueId queue, Message message) {
    if (message.isRecordBatch()) {
      throw new IllegalArgumentException(
          "a record batch can only be appended, and only to an engine with the capability"
              + " RECORD_BATCHES; store its entries as single messages");
    }
    return addressed(queue, message);
  }

  private static long addressed(QueueId queue, Message message) {
    if (message.queue() != queue.queue() || !message.topic().equals(queue.topic())) {
      throw new IllegalArgumentException(
          "the message belongs to queue "
              + message.queueId()
              + ", but the mutation targets queue "
              + queue);
    }
    return message.size();
  }

  private static long attributes(Bytes attributes) {
    size("the attributes", attributes.size(), Mutation.Hold.MAX_ATTRIBUTES_BYTES);
    return 0;
  }

  private static long key(String table, Bytes key) {
    if (!isTableName(table)) {
      throw new IllegalArgumentException(
          "a table name must consist of 1 to 64 characters from [a-z0-9-]: " + table);
    }
    if (key.size() == 0) {
      throw new IllegalArgumentException("a key of table " + table + " must not be empty");
    }
    size("the key", key.size(), Tables.MAX_KEY_BYTES);
    return key.size();
  }

  private static boolean isTableName(String table) {
    int length = table.length();
    boolean allowed = length > 0 && length <= MAX_TABLE_NAME;
    for (int i = 0; allowed && i < length; i++) {
      char c = table.charAt(i);
      allowed = c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '-';
    }
    return allowed;
  }

  private static void size(String what, long size, long limit) {
    if (size > limit) {
      throw new StorageException.TooLarge(what, size, limit);
    }
  }
}
