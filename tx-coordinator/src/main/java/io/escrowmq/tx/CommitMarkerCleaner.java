package io.escrowmq.tx;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Deletes obsolete commit markers. A marker is a row that records the commit of a delayed message
 * while that message is still held. Once the message is released, the store itself remembers the
 * decision. Owned by the scheduler's thread.
 */
final class CommitMarkerCleaner {

  private static final int PAGE_SIZE = 1000;
  private static final int MAX_DELETES = 4000;
  private static final long INTERVAL_MS = 60_000;

  /**
   * The time budget of one pass. The scheduler's thread must also send check-backs, and each lookup
   * can be slow on a database.
   */
  private static final long TIME_BUDGET_NS = TimeUnit.MILLISECONDS.toNanos(50);

  private final Storage storage;
  private final TimeSource time;
  private final TransactionEventReporter events;
  private Optional<Bytes> cursor = Optional.empty();
  private long nextMs = Long.MIN_VALUE;

  CommitMarkerCleaner(Storage storage, TimeSource time, TransactionEventReporter events) {
    this.storage = storage;
    this.time = time;
    this.events = events;
  }

  /** Encodes the value of a marker row: the commit time and the delivery time of the message. */
  static Bytes value(long nowMs, long deliverAtMs) {
    return Bytes.wrap(
        ByteBuffer.allocate(2 * Long.BYTES).putLong(nowMs).putLong(deliverAtMs).array());
  }

  /** Whether the last pass stopped before the end of the rows. */
  boolean unfinished() {
    return cursor.isPresent();
  }

  /**
   * Continues the scan of all rows; a new scan starts every minute. Blocks for the reads.
   *
   * @return completes when the obsolete rows are deleted, with false if there were no such rows or
   *     the deletion failed
   */
  CompletableFuture<Boolean> cleanUp(long nowMs) {
    if (!unfinished() && nowMs < nextMs && nextMs - nowMs <= INTERVAL_MS) {
      return CompletableFuture.completedFuture(false);
    }
    nextMs = nowMs + INTERVAL_MS;
    long startedNs = time.nanos();
    List<Mutation> deletes = new ArrayList<>();
    boolean more = true;
    while (more && deletes.size() < MAX_DELETES && !isOverBudget(startedNs)) {
      more = scanPage(nowMs, deletes);
    }
    return deletes.isEmpty() ? CompletableFuture.completedFuture(false) : remove(deletes);
  }

  private boolean scanPage(long nowMs, List<Mutation> deletes) {
    List<TableRow> page =
        storage
            .tables()
            .scan(TransactionStateMachine.DECIDED_TABLE, Bytes.EMPTY, cursor, PAGE_SIZE);
    // The time budget starts after the read, so that the scan makes progress even if reads are
    // slow.
    long startedNs = time.nanos();
    for (TableRow row : page) {
      if (isOverBudget(startedNs)) {
        return true;
      }
      if (isObsolete(row, nowMs)) {
        deletes.add(new Mutation.Delete(TransactionStateMachine.DECIDED_TABLE, row.key()));
      }
      cursor = Optional.of(row.key());
    }
    boolean more = page.size() == PAGE_SIZE;
    cursor = more ? cursor : Optional.empty();
    return more;
  }

  private boolean isOverBudget(long startedNs) {
    return time.nanos() - startedNs > TIME_BUDGET_NS;
  }

  private CompletableFuture<Boolean> remove(List<Mutation> deletes) {
    return storage
        .write(new WriteBatch(deletes, Optional.of(Durability.WRITTEN)))
        .handle((_, error) -> {
          if (error != null) {
            events.checkError("Commit markers of delivered messages could not be removed", error);
          }
          return error == null;
        })
        .toCompletableFuture();
  }

  /**
   * Whether the row can be deleted. A recalled (discarded) message keeps its marker for as long as
   * the store remembers the recall.
   */
  private boolean isObsolete(TableRow row, long nowMs) {
    if (ByteBuffer.wrap(row.value().toArray()).getLong(Long.BYTES) > nowMs) {
      return false;
    }
    ByteBuffer in = ByteBuffer.wrap(row.key().toArray());
    HoldStatus.State state =
        storage.escrow().status(new HoldId(in.getLong(), in.getLong())).state();
    return switch (state) {
      case RELEASED, UNKNOWN -> true;
      case HELD, DISCARDED -> false;
    };
  }
}
