package io.escrowmq.broker.outbox;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxReport.Resend;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Stores each accepted resend of rejected rows until the relay confirms it. Thread-safe; blocks.
 */
final class PendingResends {

  private final Storage storage;
  private final TimeSource time;
  private final Map<String, Resend> bySource = new ConcurrentHashMap<>();
  private long lastId;

  PendingResends(Storage storage, TimeSource time) {
    this.storage = storage;
    this.time = time;
    for (TableRow stored : TableScan.all(storage.tables(), ResendRow.TABLE)) {
      ResendRow row = ResendRow.decode(stored);
      bySource.put(row.source(), row.resend());
      lastId = Math.max(lastId, row.resend().id());
    }
  }

  /**
   * Adds rows to the source's resend. No ids stand for all rows.
   *
   * @param listed the ids of the rows that are still rejected
   */
  synchronized void add(
      String source, List<String> messageIds, Set<String> listed, Mutation auditRecord) {
    // Ids follow the clock, so that a confirmation from before a restart matches no new resend.
    lastId = Math.max(lastId + 1, time.nowMs());
    Resend pending = bySource.get(source);
    Resend resend =
        new Resend(
            lastId, pending == null ? messageIds : union(pending.messageIds(), messageIds, listed));
    StoreWrites.atomic(
        storage,
        WriteBatch.of(new ResendRow(source, resend).put(), auditRecord),
        () -> bySource.put(source, resend));
  }

  private static List<String> union(List<String> pending, List<String> added, Set<String> listed) {
    return pending.isEmpty() || added.isEmpty()
        ? List.of()
        : Stream.concat(pending.stream().filter(listed::contains), added.stream())
            .distinct()
            .toList();
  }

  /**
   * Returns the resend that the relay has to execute. A report without rejected rows ends the
   * resend, but gets it a last time, because a relay that has just started may not have found its
   * rows yet.
   */
  Optional<Resend> onReport(String source, OutboxReport report) {
    Resend pending = bySource.get(source);
    if (pending == null) {
      return Optional.empty();
    }
    boolean confirmed = pending.id() == report.executedResend();
    if (confirmed || report.rejectedRows() == 0) {
      finish(source, pending);
    }
    return confirmed ? Optional.empty() : Optional.of(pending);
  }

  private synchronized void finish(String source, Resend resend) {
    if (resend.equals(bySource.get(source))) {
      StoreWrites.atomic(
          storage, WriteBatch.of(ResendRow.delete(source)), () -> bySource.remove(source, resend));
    }
  }

  /** Follows a write of {@link ResendRow#delete}. */
  void onDeleted(String source) {
    bySource.remove(source);
  }
}
