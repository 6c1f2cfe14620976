package io.escrowmq.spi.storage.copy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * The row that marks a store as an unfinished copy. The row is written first and removed last,
 * after all other data is durable and has been compared. A store that has the row must not be
 * served.
 */
@Internal
public final class CopyMark {

  /** The table that holds the mark. A store copy skips this table. */
  public static final String TABLE = "storage-copy";

  private static final Bytes KEY = Bytes.utf8("unfinished");
  private static final Bytes REMEDY_KEY = Bytes.utf8("unfinished-remedy");

  private CopyMark() {}

  /**
   * Returns the description of the source being copied into this store, or empty if the store may
   * be served. Blocks for I/O.
   */
  public static Optional<String> of(Storage storage) {
    return of((StoreReads) storage);
  }

  /** Like {@link #of(Storage)}, for a read-only view. */
  public static Optional<String> of(StoreReads storage) {
    return storage.tables().get(TABLE, KEY).map(TableRow::value).map(Bytes::asUtf8);
  }

  /** Returns the remedy that was stored with the mark. Blocks for I/O. */
  public static Optional<String> remedy(Storage storage) {
    return storage.tables().get(TABLE, REMEDY_KEY).map(TableRow::value).map(Bytes::asUtf8);
  }

  /** Marks a store and returns when the mark is durable. */
  public static void set(Storage target, String sourceDescription) {
    write(target, new Mutation.Put(TABLE, KEY, Bytes.utf8(sourceDescription)));
  }

  /**
   * Marks a store and returns when the mark is durable.
   *
   * @param remedy the action to take if the mark is found, in one or two sentences
   */
  public static void set(Storage target, String sourceDescription, String remedy) {
    write(
        target,
        new Mutation.Put(TABLE, KEY, Bytes.utf8(sourceDescription)),
        new Mutation.Put(TABLE, REMEDY_KEY, Bytes.utf8(remedy)));
  }

  /** Removes the mark. Returns when the removal and all earlier writes are durable. */
  public static void clear(Storage target) {
    write(target, new Mutation.Delete(TABLE, KEY), new Mutation.Delete(TABLE, REMEDY_KEY));
  }

  private static void write(Storage target, Mutation... mutations) {
    WriteBatch batch = new WriteBatch(List.of(mutations), Optional.of(Durability.DURABLE));
    try {
      target.write(batch).toCompletableFuture().join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }
}
