package io.escrowmq.storage.commitlog.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.BatchLimits;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.List;

/**
 * The layout of a batch's records in its frame. It is computed before space is claimed, so that
 * encoding cannot fail afterwards. Checks the limits of the SPI. Immutable.
 */
public final class FramePlan {

  private static final int NO_RECORD = -1;

  private final List<Mutation> mutations;
  private final int[] recordAt;
  private final int[] lengths;
  private final int records;
  private final int usedBytes;

  /**
   * Plans a batch.
   *
   * @throws StorageException.TooLarge if a size exceeds its limit
   * @throws IllegalArgumentException if a mutation is inconsistent or names an invalid table
   */
  public FramePlan(WriteBatch batch) {
    mutations = batch.mutations();
    int count = mutations.size();
    long _ = BatchLimits.check(batch, true);
    recordAt = new int[count];
    lengths = new int[count];
    int stored = 0;
    for (int i = 0; i < count; i++) {
      lengths[i] = recordLength(mutations.get(i));
      if (lengths[i] != NO_RECORD) {
        stored++;
      }
    }
    int at = FrameLayout.recordsAt(stored);
    for (int i = 0; i < count; i++) {
      recordAt[i] = at;
      if (lengths[i] != NO_RECORD) {
        at += FrameLayout.recordAligned(lengths[i]);
      }
    }
    records = stored;
    usedBytes = at;
  }

  public List<Mutation> mutations() {
    return mutations;
  }

  /** Returns the size of the frame, a multiple of the alignment. */
  public int frameBytes() {
    return FrameLayout.aligned(usedBytes);
  }

  /** Returns the number of records, that is, of mutations that are not preconditions. */
  public int records() {
    return records;
  }

  boolean stored(int mutation) {
    return lengths[mutation] != NO_RECORD;
  }

  int recordAt(int mutation) {
    return recordAt[mutation];
  }

  int length(int mutation) {
    return lengths[mutation];
  }

  /** Returns whether the mutation is a precondition, which has no record. */
  public static boolean isPrecondition(Mutation mutation) {
    return mutation instanceof Mutation.Require
        || mutation instanceof Mutation.RequireHeld
        || mutation instanceof Mutation.Fence;
  }

  private static int recordLength(Mutation mutation) {
    return switch (mutation) {
      case Mutation.Append append -> RecordType.APPEND.fixedBytes() + append.message().size();
      case Mutation.Hold hold ->
          RecordType.HOLD.fixedBytes() + hold.attributes().size() + hold.message().size();
      case Mutation.Release ignored -> RecordType.RELEASE.fixedBytes();
      case Mutation.Discard ignored -> RecordType.DISCARD.fixedBytes();
      case Mutation.Reschedule change ->
          RecordType.RESCHEDULE.fixedBytes() + change.attributes().size();
      case Mutation.Put put ->
          RecordType.PUT.fixedBytes()
              + put.table().length()
              + put.key().size()
              + put.value().size();
      case Mutation.Delete delete ->
          RecordType.DELETE.fixedBytes() + delete.table().length() + delete.key().size();
      case Mutation.Trim trim ->
          RecordType.TRIM.fixedBytes() + trim.queue().topic().getBytes(UTF_8).length;
      case Mutation.Restore.Begin begin ->
          RecordType.BEGIN.fixedBytes() + begin.queue().topic().getBytes(UTF_8).length;
      case Mutation.Restore.Visible visible ->
          RecordType.RESTORED.fixedBytes() + visible.message().size();
      case Mutation.Restore.Held held ->
          RecordType.RESTORED_HOLD.fixedBytes()
              + held.entry().attributes().size()
              + held.message().size();
      case Mutation.Restore.Decided ignored -> RecordType.RESTORED_DECISION.fixedBytes();
      case Mutation.Require ignored -> NO_RECORD;
      case Mutation.RequireHeld ignored -> NO_RECORD;
      case Mutation.Fence ignored -> NO_RECORD;
    };
  }
}
