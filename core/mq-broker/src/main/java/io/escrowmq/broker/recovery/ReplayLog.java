package io.escrowmq.broker.recovery;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * One shard's details about replays: their progress, and the messages that they quarantine. Like
 * those of {@link RecoveryLog}, the details are idempotent mutations. Thread-safe.
 */
public final class ReplayLog {

  private final Tables tables;
  private final int shard;
  private final Supplier<List<RecoveryReport>> reports;

  /**
   * The entries of the senders' lists for some messages.
   *
   * @param listed for each message id without a transaction, the report that lists it
   * @param sentAgain for each id that a restored sender has sent again with the same content, the
   *     report of that restore
   */
  public record SenderListings(Map<String, RecoveryId> listed, Map<String, RecoveryId> sentAgain) {}

  ReplayLog(Tables tables, int shard, Supplier<List<RecoveryReport>> reports) {
    this.tables = tables;
    this.shard = shard;
    this.reports = reports;
  }

  /** Records that a group has begun to read a queue again, or has finished. */
  public List<Mutation> replaying(RecoveryId id, String group, QueueId queue, boolean running) {
    Bytes key = RecoveryRows.stepKey(id, RecoveryRows.REPLAY, group + "@" + queue);
    return List.of(
        running
            ? new Mutation.Put(RecoveryRows.DETAILS_TABLE, key, Bytes.EMPTY)
            : new Mutation.Delete(RecoveryRows.DETAILS_TABLE, key),
        RecoveryRows.revision(id));
  }

  /**
   * Counts replayed messages whose transactions cannot be checked. Blocks.
   *
   * @param offsets ascending; those up to the last counted one are ignored
   */
  public List<Mutation> unchecked(RecoveryId id, String group, QueueId queue, List<Long> offsets) {
    if (offsets.isEmpty()) {
      return List.of();
    }
    Bytes key = RecoveryRows.stepKey(id, RecoveryRows.UNCHECKED, group + "@" + queue);
    RecoveryRows.Tally known =
        tables
            .get(RecoveryRows.DETAILS_TABLE, key)
            .map(RecoveryRows::tally)
            .orElse(new RecoveryRows.Tally(0, 0));
    long added = offsets.stream().filter(it -> it >= known.nextOffset()).count();
    return added == 0
        ? List.of()
        : List.of(
            RecoveryRows.put(
                key, new RecoveryRows.Tally(known.count() + added, offsets.getLast() + 1)),
            RecoveryRows.revision(id));
  }

  /** Lists a quarantined message. The batch also needs {@link #revision}. */
  public Mutation held(RecoveryId id, QuarantinedMessage message) {
    return RecoveryRows.put(id, new RecoveryEvents.ListedHold(shard, message));
  }

  /** Removes a message that is no longer quarantined. The batch also needs {@link #revision}. */
  public Mutation notHeld(RecoveryId id, QuarantinedMessage message) {
    return new Mutation.Delete(RecoveryRows.DETAILS_TABLE, RecoveryRows.heldKey(id, message));
  }

  /** Marks a report's details as changed. */
  public Mutation revision(RecoveryId id) {
    return RecoveryRows.revision(id);
  }

  /** Looks messages up in this shard's lists of the restored senders. Blocks. */
  public SenderListings listingsOf(List<QuarantinedMessage> messages) {
    SenderListings found = new SenderListings(new HashMap<>(), new HashMap<>());
    for (RecoveryReport report : senderReports()) {
      Map<Bytes, String> ids = new HashMap<>();
      for (QuarantinedMessage message : messages) {
        // A message without a stamp is the listed one only if it was stored before the restore.
        if (!message.stamp().isEmpty() || message.storedAtMs() <= report.noticedAtMs()) {
          ids.put(RecoveryRows.messageKey(report.id(), message.messageId()), message.messageId());
          ids.put(RecoveryRows.sentAgainKey(report.id(), message.messageId()), message.messageId());
        }
      }
      Map<Bytes, TableRow> rows =
          ids.isEmpty()
              ? Map.of()
              : tables.getAll(RecoveryRows.DETAILS_TABLE, List.copyOf(ids.keySet()));
      ids.forEach((key, messageId) -> {
        TableRow row = rows.get(key);
        if (row != null && RecoveryRows.typeOf(row) == RecoveryRows.MESSAGE) {
          found.listed().put(messageId, report.id());
        } else if (row != null) {
          found.sentAgain().put(messageId, report.id());
        }
      });
    }
    return found;
  }

  /**
   * Looks ids up in one list of a restored sender, on any shard. Returns for each id of a lost
   * message whether the sender has sent that id again, with whatever content. Blocks.
   */
  public static Map<String, Boolean> sentAgainById(Tables shard, RecoveryId id, List<String> ids) {
    Map<Bytes, String> keys = new HashMap<>();
    for (String messageId : ids) {
      keys.put(RecoveryRows.messageKey(id, messageId), messageId);
      keys.put(RecoveryRows.sentAgainKey(id, messageId), messageId);
    }
    Map<Bytes, TableRow> rows =
        shard.getAll(RecoveryRows.DETAILS_TABLE, List.copyOf(keys.keySet()));
    Map<String, Boolean> found = new HashMap<>();
    keys.forEach((key, messageId) -> {
      TableRow row = rows.get(key);
      if (row != null) {
        boolean missing =
            RecoveryRows.typeOf(row) == RecoveryRows.MESSAGE
                && RecoveryRows.message(row).message().reason()
                    == UnresolvedMessage.Reason.NO_TRANSACTION;
        found.merge(messageId, !missing, Boolean::logicalAnd);
      }
    });
    return found;
  }

  /** Whether a report has a period whose messages it does not list. Blocks. */
  public boolean hasPeriods(RecoveryId id) {
    return details(id, RecoveryRows.PERIOD).findAny().isPresent();
  }

  /** Reads a report's quarantined messages on demand, including the decided ones. */
  public Stream<QuarantinedMessage> heldIn(RecoveryId id) {
    return details(id, RecoveryRows.HELD).map(it -> RecoveryRows.held(it).message());
  }

  private Stream<TableRow> details(RecoveryId id, char type) {
    return TableScan.rows(
        tables,
        RecoveryRows.DETAILS_TABLE,
        RecoveryRows.key(id, type),
        Optional.empty(),
        ReportIndex.PAGE_SIZE);
  }

  private List<RecoveryReport> senderReports() {
    return reports.get().stream()
        .filter(it -> it.kind() == RecoveryKind.SENDER_REWOUND)
        .sorted(Comparator.comparingLong(RecoveryReport::noticedAtMs))
        .toList();
  }
}
