package io.escrowmq.broker.offsets;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The unacknowledged POP deliveries of groups. Read from the stored rows, so that monitoring never
 * waits for a queue's round. Not thread-safe.
 */
public final class PopSnapshot {

  /**
   * A delivered message that is not acknowledged.
   *
   * @param failures the number of failed attempts
   * @param inFlight whether a consumer has the message; false if the message waits for redelivery
   */
  public record Unacknowledged(int failures, boolean inFlight) {}

  /**
   * The state of one queue: below the cursor, only the listed offsets and the waiting messages are
   * not consumed. The first waiting message is listed.
   *
   * @param waiting the number of further messages that wait for their keys
   * @param pulled whether the cursor is the position of a reader that pulls
   */
  public record Backlog(
      long cursor,
      NavigableMap<Long, Unacknowledged> unacknowledged,
      long waiting,
      boolean pulled) {

    public Backlog(long cursor, NavigableMap<Long, Unacknowledged> unacknowledged) {
      this(cursor, unacknowledged, 0, false);
    }
  }

  private final Map<String, Backlog> backlogs = new HashMap<>();
  private final Map<String, WaitingKeySummary> keys = new HashMap<>();

  /** Reads the state of some groups, or of all groups. Blocks. */
  PopSnapshot(
      Tables tables, LeaseRowCache leases, TimeSource time, Optional<Collection<String>> groups) {
    groups.ifPresentOrElse(
        some -> some.forEach(group -> read(tables, leases, time, Bytes.utf8(group + "@"))),
        () -> read(tables, leases, time, Bytes.EMPTY));
  }

  private void read(Tables tables, LeaseRowCache leases, TimeSource time, Bytes prefix) {
    Map<String, List<MessageLease>> leased = new HashMap<>();
    for (Map.Entry<Bytes, Bytes> row : leases.withPrefix(prefix)) {
      String key = row.getKey().asUtf8();
      leased
          .computeIfAbsent(key.substring(0, key.lastIndexOf('@')), _ -> new ArrayList<>())
          .add(PopRows.leaseOf(key, row.getValue(), time));
    }
    Set<OffsetKey> withKeys = Set.copyOf(KeyRows.owners(tables, prefix));
    if (leased.isEmpty() && withKeys.isEmpty()) {
      return;
    }
    for (TableRow row : TableScan.all(tables, PopRows.CURSORS, prefix)) {
      String name = row.key().asUtf8();
      OffsetKey owner = OffsetKey.of(row);
      PopRows.CursorRow cursor = PopRows.CursorRow.of(row);
      List<MessageLease> own = leased.getOrDefault(name, List.of());
      addBacklog(name, cursor, own, time.steadyMs());
      PopQueueState state = PopQueueState.restored(cursor.cursor(), own);
      if (withKeys.contains(owner)) {
        new KeyRows(owner.group(), owner.queue())
            .restoreFirstMessages(tables, state.keys(), cursor.cursor(), cursor.hasWaiting());
      }
      if (!state.keys().isEmpty()) {
        DeliveryOrder order = new DeliveryOrder(state, time.steadyMs());
        keys.put(name, WaitingKeySummary.of(order, cursor.waiting(), time.nowMs()));
      }
    }
  }

  private void addBacklog(
      String name, PopRows.CursorRow cursor, List<MessageLease> leases, long nowMs) {
    NavigableMap<Long, Unacknowledged> messages = new TreeMap<>();
    leases.forEach(it -> add(it, nowMs, messages));
    messages.tailMap(cursor.cursor()).clear();
    if (cursor.waiting() > 0) {
      messages.put(cursor.firstWaiting(), new Unacknowledged(0, false));
    }
    if (!messages.isEmpty()) {
      long further = Math.max(0, cursor.waiting() - 1);
      backlogs.put(name, new Backlog(cursor.cursor(), messages, further, cursor.pulled()));
    }
  }

  public WaitingKeySummary keysOf(String group, QueueId queue) {
    return keys.isEmpty()
        ? WaitingKeySummary.NONE
        : keys.getOrDefault(PopRows.keyOf(group, queue), WaitingKeySummary.NONE);
  }

  /** Returns a queue's state, or empty if all delivered messages are acknowledged. */
  public Optional<Backlog> of(String group, QueueId queue) {
    return backlogs.isEmpty()
        ? Optional.empty()
        : Optional.ofNullable(backlogs.get(PopRows.keyOf(group, queue)));
  }

  private static void add(MessageLease lease, long nowMs, Map<Long, Unacknowledged> messages) {
    for (long offset : lease.attempts().keySet()) {
      messages.put(
          offset, new Unacknowledged(lease.failures(offset, nowMs), lease.isProcessing(nowMs)));
    }
  }
}
