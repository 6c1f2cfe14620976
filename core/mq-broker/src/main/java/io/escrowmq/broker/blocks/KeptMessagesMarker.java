package io.escrowmq.broker.blocks;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;

/**
 * A row that makes ab151b06 refuse a store whose blocks have expired messages that groups keep.
 * That release would delete these messages, and does not check a store's features. It does load all
 * {@link BlockQueue} rows at its start, and fails with the key of a row in a later format.
 */
public final class KeptMessagesMarker {

  static final Bytes KEY =
      BlockQueue.keyOf(
          new QueueId("messages that groups keep (keep.unfinished, dead.letter.reserve.time)", 0));

  private static final int VERSION = 2;

  private KeptMessagesMarker() {}

  /** Reads the store. */
  public static boolean isSet(Storage storage) {
    return storage.tables().get(BlockQueue.TABLE, KEY).isPresent();
  }

  /** Writes or deletes the row, unless it has the wanted state. Blocks. */
  public static void set(Storage storage, boolean wanted) {
    if (isSet(storage) != wanted) {
      StoreWrites.atomic(
          storage,
          wanted
              ? new Mutation.Put(BlockQueue.TABLE, KEY, Bytes.wrap(new byte[] {VERSION}))
              : new Mutation.Delete(BlockQueue.TABLE, KEY));
    }
  }
}
