package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.recovery.QuarantineRow;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.ReplayLog;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The changes of {@link QuarantineRow}s for one write, with those of the events' lists. Not
 * thread-safe.
 */
final class QuarantineBatch {

  /** Keeps the rows and the list entries of the messages within one atomic write. */
  static final int MAX_MESSAGES = 500;

  private final ReplayLog log;
  private final List<Mutation> changes = new ArrayList<>();
  private final Set<RecoveryId> reports = new LinkedHashSet<>();

  QuarantineBatch(ReplayLog log) {
    this.log = log;
  }

  void replace(@Nullable QuarantineRow before, QuarantineRow after) {
    if (before != null) {
      unlist(before);
    }
    changes.add(after.put());
    if (after.state() == QuarantineRow.State.HELD) {
      after.reports().forEach(it -> changes.add(log.held(it, after.message())));
      reports.addAll(after.reports());
    }
  }

  void delete(QuarantineRow row) {
    unlist(row);
    changes.add(row.delete());
  }

  private void unlist(QuarantineRow row) {
    if (row.state() == QuarantineRow.State.HELD) {
      row.reports().forEach(it -> changes.add(log.notHeld(it, row.message())));
      reports.addAll(row.reports());
    }
  }

  void addAll(List<Mutation> others) {
    changes.addAll(others);
  }

  /** Writes the changes durably, if there are any. Blocks. */
  void write(Storage storage) {
    if (!changes.isEmpty()) {
      StoreWrites.atomic(
          storage,
          WriteBatch.builder()
              .durability(Durability.DURABLE)
              .addAll(changes)
              .addAll(reports.stream().map(log::revision).toList())
              .build());
    }
  }
}
