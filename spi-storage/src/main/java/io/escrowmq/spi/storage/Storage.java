package io.escrowmq.spi.storage;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * An open store. Thread-safe.
 *
 * <p>The contract in brief: a batch is atomic. A receipt means that the batch is durable (as
 * configured) and visible to every reader of this interface. The offsets of a queue have no gaps,
 * start at 0 and follow the order of receipts. Every acknowledged batch survives a crash; an
 * unacknowledged batch survives either completely or not at all.
 *
 * <p>Each call states its cost, on which the broker relies:
 *
 * <ul>
 *   <li><em>Cheap</em>: reads memory or counters, and never visits messages, holds or rows.
 *       Monitoring may make the call for each object that it lists.
 *   <li>A <em>lookup</em>: a fixed number of index searches, however often the entry was rewritten.
 *   <li>A <em>page</em>: at most one lookup for each returned entry, wherever the cursor is. A page
 *       may also step over deleted entries in its range that the engine has not reclaimed yet, so a
 *       caller that deletes entries continues at its cursor.
 * </ul>
 */
public interface Storage extends StoreReads, AutoCloseable {

  /**
   * Returns the optional capabilities. Callers check this set instead of trying an operation and
   * catching its failure.
   */
  Set<Capability> capabilities();

  /**
   * Returns the failures that a write acknowledged at this durability survives. The engine declares
   * the set, and the contract kit verifies it. Empty for a level that the store rejects. Cheap; may
   * change while the store is open if the set depends on a database's settings.
   */
  Set<Mishap> survives(Durability durability);

  /**
   * Applies the batch, which is the only way to modify the store. Never blocks for I/O; safe on an
   * event loop.
   *
   * <p>The engine copies the data before this method returns, so the caller may reuse the message
   * bytes. The stage completes on an engine thread, which must not be blocked, and in queue order
   * for batches that touch the same queue. The stage fails with a {@link StorageException}: after
   * {@link StorageException.Unavailable} the outcome is unknown, and after any other failure the
   * batch was not applied. A batch that exceeds a limit fails with {@link
   * StorageException.TooLarge}.
   *
   * <p>An engine that ends the wait at a deadline fails the stage with {@link
   * StorageException#overdue}, and so still reports the real outcome.
   *
   * <p>Once a batch has its receipt, even if the batch changed nothing, every batch submitted
   * earlier has either been applied or never will be.
   *
   * <p>Cost: a lookup for each mutation, plus the bytes that the batch stores or releases. A trim
   * leaves unbounded deletions to {@link Maintenance#retain}.
   *
   * @throws IllegalArgumentException (possibly as the stage's failure) if a mutation is
   *     inconsistent: a message addressed to another queue, an invalid table name or an empty key
   */
  CompletionStage<WriteReceipt> write(WriteBatch batch);

  /** Returns the index that finds messages by key or unique id within a time range. */
  MessageIndex index();

  /** Leases with fencing epochs. */
  Ownership ownership();

  /**
   * Returns the means to back up this store while it is open.
   *
   * @return empty if the engine does not support that; the files of the closed store are then
   *     copied
   */
  default Optional<Snapshots> snapshots() {
    return Optional.empty();
  }

  /**
   * Returns the description of the messages that tiered storage keeps in an object store. A wrapper
   * of a store must forward this method.
   */
  default ArchiveTier archive() {
    return ArchiveTier.NONE;
  }

  /** Returns the operations for retention, checkpoints, verification, statistics and health. */
  Maintenance maintenance();

  /**
   * Completes the accepted writes, takes a checkpoint, and releases files and locks. Idempotent.
   */
  @Override
  void close();
}
