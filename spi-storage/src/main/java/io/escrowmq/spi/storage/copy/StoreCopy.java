package io.escrowmq.spi.storage.copy;

import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueListing;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StoreReads;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Copies all data of a store into an empty store. Offsets, store times, holds with their original
 * hold time, decisions and rows are preserved; positions and row versions are new. Neither store
 * may have other writers; to copy a live store, use its {@link io.escrowmq.spi.storage.Snapshots}.
 * Single-use, blocking and not thread-safe.
 *
 * <p>Messages are written in store time order across all queues, so that retention deletes the
 * oldest first. The merge buffers {@link #READ_AHEAD_BYTES} for all queues together, but at least
 * one message per queue.
 */
@Internal
public final class StoreCopy {

  /** The total read-ahead of all queues. */
  static final long READ_AHEAD_BYTES = 64L << 20;

  private static final long MAX_PAGE_BYTES = 1L << 20;
  private static final long MIN_PAGE_BYTES = 512;
  private static final int PAGE_MESSAGES = 1024;

  /** The approximate size of a mutation, excluding messages, keys and values. */
  private static final int MUTATION_BYTES = 64;

  private final StoreReads source;
  private final Storage target;
  private final CopyListener listener;
  private final RestoreWriter writer;
  private long messages;
  private long messageBytes;
  private long holds;
  private long decisions;
  private long rows;

  /** Prepares to copy a store that has no writers. */
  public StoreCopy(Storage source, Storage target, CopyListener listener) {
    this((StoreReads) source, target, listener);
  }

  /** Prepares to copy a read-only view, such as a snapshot. */
  public StoreCopy(StoreReads source, Storage target, CopyListener listener) {
    this.source = source;
    this.target = target;
    this.listener = listener;
    this.writer = new RestoreWriter(target);
  }

  /** Whether a store is completely empty. */
  public static boolean isEmpty(Storage storage) {
    return isEmpty((StoreReads) storage);
  }

  /** Whether a read-only view is completely empty. */
  public static boolean isEmpty(StoreReads storage) {
    return QueueListing.all(storage.log()).findFirst().isEmpty()
        && storage.escrow().counts().isEmpty()
        && PagedScans.decisions(storage).findFirst().isEmpty()
        && storage.tables().names().isEmpty();
  }

  /**
   * Marks the target (see {@link CopyMark}) and copies the data. The caller must remove the mark
   * after comparing the copy.
   *
   * @param sourceDescription a description of the source, shown if the unfinished copy is found
   *     later
   * @throws CopyFailure if the target is not empty or rejects a write
   */
  public CopyFigures run(String sourceDescription) {
    if (!isEmpty(target)) {
      throw new CopyFailure(
          "the target is not empty", "Copy into a new directory, or an empty database schema.");
    }
    CopyMark.set(target, sourceDescription);
    List<QueueCursor> queues = begin();
    copyMessages(queues);
    copyHolds();
    copyDecisions();
    copyRows();
    target.maintenance().checkpoint();
    return new CopyFigures(queues.size(), messages, messageBytes, holds, decisions, rows);
  }

  /** Sets the first offset of each queue and returns a cursor for each. */
  private List<QueueCursor> begin() {
    List<QueueId> names = QueueListing.all(source.log()).toList();
    ReadLimits page = pageFor(names.size());
    List<QueueCursor> queues = new ArrayList<>(names.size());
    for (QueueId name : names) {
      QueueBounds bounds = source.log().bounds(name);
      if (bounds.min() > 0) {
        writer.add(new Mutation.Restore.Begin(name, bounds.min()), MUTATION_BYTES);
      }
      queues.add(new QueueCursor(source.log(), name, bounds, page));
    }
    writer.finish();
    return queues;
  }

  private static ReadLimits pageFor(int queues) {
    long bytes = READ_AHEAD_BYTES / Math.max(queues, 1);
    return new ReadLimits(PAGE_MESSAGES, (int) Math.clamp(bytes, MIN_PAGE_BYTES, MAX_PAGE_BYTES));
  }

  private void copyMessages(List<QueueCursor> queues) {
    long total = totalMessages(source);
    listener.progress(CopyStep.MESSAGES, 0, total);
    PriorityQueue<QueueCursor> oldestFirst = new PriorityQueue<>(QueueCursor.BY_TIME);
    for (QueueCursor queue : queues) {
      if (queue.hasNext()) {
        oldestFirst.add(queue);
      }
    }
    while (!oldestFirst.isEmpty()) {
      QueueCursor queue = oldestFirst.remove();
      Message message = queue.next();
      writer.add(new Mutation.Restore.Visible(queue.queue(), message), message.size());
      messages++;
      messageBytes += message.size();
      listener.progress(CopyStep.MESSAGES, messages, total);
      if (queue.hasNext()) {
        oldestFirst.add(queue);
      }
    }
    writer.finish();
  }

  private void copyHolds() {
    long total = totalHolds(source);
    for (HoldKind kind : HoldKind.values()) {
      PagedScans.holds(source, kind)
          .forEach(entry -> {
            HeldMessage held = held(source, entry);
            writer.add(
                new Mutation.Restore.Held(held.entry(), held.message()),
                held.message().size() + MUTATION_BYTES);
            listener.progress(CopyStep.HOLDS, ++holds, total);
          });
    }
    writer.finish();
  }

  private void copyDecisions() {
    PagedScans.decisions(source)
        .forEach(next -> {
          writer.add(new Mutation.Restore.Decided(next.id(), inTarget(next)), MUTATION_BYTES);
          listener.progress(CopyStep.DECISIONS, ++decisions, CopyListener.UNKNOWN);
        });
    writer.finish();
  }

  /**
   * Returns the status with the position that the released message has in the target. The lookup
   * takes two reads, so it is done only for hold ids with the sign bit set, which include all ids
   * derived from an idempotency key. A transaction's id never has that bit; its audit record
   * already identifies its message.
   */
  private HoldStatus inTarget(DecidedHold decided) {
    HoldStatus status = decided.status();
    if (status.position() < 0 || decided.id().high() >= 0) {
      return withoutPosition(status);
    }
    long position = source.log().at(status.position()).map(this::positionInTarget).orElse(-1L);
    return new HoldStatus(status.state(), status.queueOffset(), position, status.decidedAtMs());
  }

  private long positionInTarget(Message original) {
    QueueId queue = original.queueId();
    if (original.queueOffset() < target.log().bounds(queue).min()) {
      return -1;
    }
    try (MessageBatch copies =
        target.log().read(queue, original.queueOffset(), new ReadLimits(1, original.size()))) {
      return copies.messages().isEmpty() ? -1 : copies.messages().getFirst().position();
    }
  }

  private void copyRows() {
    for (String table : tables(source)) {
      PagedScans.rows(source, table)
          .forEach(row -> {
            writer.add(
                new Mutation.Put(table, row.key(), row.value()),
                row.key().size() + row.value().size() + MUTATION_BYTES);
            listener.progress(CopyStep.ROWS, ++rows, CopyListener.UNKNOWN);
          });
    }
    writer.finish();
  }

  /** Returns the tables to copy. */
  static List<String> tables(StoreReads storage) {
    return storage.tables().names().stream().filter(name -> !name.equals(CopyMark.TABLE)).toList();
  }

  /** Removes the position, which is valid only within one store. */
  static HoldStatus withoutPosition(HoldStatus status) {
    return new HoldStatus(status.state(), status.queueOffset(), -1, status.decidedAtMs());
  }

  static HeldMessage held(StoreReads storage, HoldEntry entry) {
    return storage
        .escrow()
        .get(entry.id())
        .orElseThrow(() ->
            new CopyFailure(
                "hold " + entry.id() + " no longer has a message",
                "Stop all writes to the store, and copy into a new target."));
  }

  static long totalMessages(StoreReads storage) {
    return QueueListing.all(storage.log())
        .mapToLong(queue -> storage.log().bounds(queue).size())
        .sum();
  }

  static long totalHolds(StoreReads storage) {
    return storage.escrow().counts().values().stream().mapToLong(Long::longValue).sum();
  }
}
