package io.escrowmq.broker.offsets;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Encodes the POP rows of one group in one queue. Group and topic names cannot contain the
 * separator {@code @}.
 *
 * <ul>
 *   <li>Table {@code pop-cursors}: the key is {@code group@topic@queue}, and the value is the
 *       cursor as int64.
 *   <li>Table {@code pop-leases}: the key is {@code group@topic@queue@} followed by 24 hexadecimal
 *       digits for pop time and generation. The value is the byte 1, the int64 time at which the
 *       messages become visible again, the attempt id in UTF-8 with an int16 length, and the int32
 *       number of messages. Each message follows as the delta from the previous offset (the first
 *       from 0) and the number of earlier deliveries, both as varints with 7 bits per byte, least
 *       significant first. A last byte follows if the consumer has failed (1) or has given the
 *       messages back without an attempt (2).
 * </ul>
 *
 * <p>Order by key appends fields to both rows; see {@code docs/internals/formats/key-order.md}.
 */
final class PopRows {

  static final String CURSORS = "pop-cursors";
  static final String LEASES = "pop-leases";
  private static final byte FORMAT = 1;
  private static final HexFormat HEX = HexFormat.of();
  private static final List<MessageLease.State> STATES =
      List.of(
          MessageLease.State.DELIVERED, MessageLease.State.FAILED, MessageLease.State.SUSPENDED);

  /**
   * The row of a cursor.
   *
   * @param firstWaiting the first message below the cursor that waits for its key, or else the
   *     cursor
   * @param waiting the number of waiting messages below the cursor
   * @param hasWaiting whether any message waits, also beyond the cursor
   */
  record CursorRow(
      long firstWaiting, long cursor, boolean pulled, boolean hasWaiting, long waiting) {

    static final CursorRow ABSENT = new CursorRow(-1, -1, false, false, 0);

    static CursorRow of(PopQueueState state) {
      KeyBacklogs keys = state.keys();
      return new CursorRow(
          Math.min(keys.firstWaiting(), state.cursor()),
          state.cursor(),
          state.isPulled(),
          keys.waitingCount() > 0,
          keys.waitingBelowCursor());
    }

    static CursorRow of(TableRow row) {
      ByteReader in = ByteReader.ofRow("a cursor", row.value().toArray());
      long first = in.int64();
      return in.hasMore()
          ? new CursorRow(first, in.number(), in.flag(), in.flag(), in.number())
          : new CursorRow(first, first, false, false, 0);
    }
  }

  private final Bytes cursorKey;
  private final String leasePrefix;
  final KeyRows keys;

  PopRows(String group, QueueId queue) {
    String key = keyOf(group, queue);
    this.cursorKey = Bytes.utf8(key);
    this.leasePrefix = key + "@";
    this.keys = new KeyRows(group, queue);
  }

  /** Returns the cursor, or empty if the group has no POP state in the queue. Reads the store. */
  Optional<CursorRow> cursor(Tables tables) {
    return tables.get(CURSORS, cursorKey).map(CursorRow::of);
  }

  /** Returns the whole state that belongs to a cursor. Reads the store. */
  PopQueueState read(Tables tables, TimeSource time, CursorRow cursor) {
    PopQueueState state = PopQueueState.restored(cursor.cursor(), leases(tables, time));
    state.setPulled(cursor.pulled());
    keys.restore(tables, state.keys(), cursor.cursor(), cursor.hasWaiting());
    return state;
  }

  /** Returns all leases, with their expiry converted to the monotonic clock. Reads the store. */
  List<MessageLease> leases(Tables tables, TimeSource time) {
    return TableScan.all(tables, LEASES, Bytes.utf8(leasePrefix)).stream()
        .map(row -> leaseOf(row.key().asUtf8(), row.value(), time))
        .toList();
  }

  static MessageLease leaseOf(String key, Bytes value, TimeSource time) {
    String digits = key.substring(key.lastIndexOf('@') + 1);
    LeaseId id =
        new LeaseId(
            HexFormat.fromHexDigitsToLong(digits, 0, 16),
            HexFormat.fromHexDigits(digits, 16, digits.length()));
    return decode(id, value.toArray(), time);
  }

  static String keyOf(String group, QueueId queue) {
    return group + "@" + queue.topic() + "@" + queue.queue();
  }

  Mutation put(CursorRow row) {
    // Release 1.2.0 reads only the first number, and so delivers the waiting messages.
    ByteWriter out = new ByteWriter().int64(row.firstWaiting());
    if (row.pulled() || row.hasWaiting()) {
      out.number(row.cursor()).flag(row.pulled()).flag(row.hasWaiting()).number(row.waiting());
    }
    return new Mutation.Put(CURSORS, cursorKey, Bytes.wrap(out.toArray()));
  }

  Mutation put(MessageLease lease) {
    return new Mutation.Put(LEASES, key(lease.id()), encode(lease));
  }

  Mutation delete(LeaseId id) {
    return new Mutation.Delete(LEASES, key(id));
  }

  /** Returns the mutations that delete a group's rows in some topics. Reads the store. */
  static List<Mutation> deletionsOf(Tables tables, String group, Predicate<String> topics) {
    List<Mutation> deletions = new ArrayList<>();
    Bytes prefix = Bytes.utf8(group + "@");
    for (String table : List.of(KeyRows.TABLE, CURSORS, LEASES)) {
      TableScan.all(tables, table, prefix).stream()
          .filter(row -> topics.test(row.key().asUtf8().split("@", -1)[1]))
          .forEach(row -> deletions.add(new Mutation.Delete(table, row.key())));
    }
    return deletions;
  }

  private Bytes key(LeaseId id) {
    return Bytes.utf8(
        leasePrefix + HEX.toHexDigits(id.popTimeMs()) + HEX.toHexDigits(id.generation()));
  }

  static Bytes encode(MessageLease lease) {
    ByteWriter out = new ByteWriter().int8(FORMAT).int64(lease.visibleAtMs());
    out.text16(lease.attemptId()).int32(lease.attempts().size());
    long before = 0;
    for (Map.Entry<Long, Integer> entry : lease.attempts().entrySet()) {
      out.varint(entry.getKey() - before).varint(entry.getValue());
      before = entry.getKey();
    }
    boolean extended =
        !lease.reader().isEmpty()
            || !lease.traits().values().stream().allMatch(MessageLease.Traits.NONE::equals);
    if (extended || !lease.state().isRunning()) {
      out.int8(lease.state().isRunning() ? 0 : STATES.indexOf(lease.state()));
    }
    if (extended) {
      out.text(lease.reader()).flag(lease.state() == MessageLease.State.ALONE);
      lease.attempts().keySet().stream()
          .map(lease::traitsOf)
          .forEach(it -> out.int64(it.key()).number(it.crashes()));
    }
    return Bytes.wrap(out.toArray());
  }

  static MessageLease decode(LeaseId id, byte[] value, TimeSource time) {
    ByteReader in = ByteReader.ofRow("a lease", value);
    int format = in.uint8();
    if (format != FORMAT) {
      throw new IllegalStateException(
          "a lease of the table "
              + LEASES
              + " has format "
              + format
              + ", but this server supports only format 1");
    }
    long visibleAtMs = in.int64();
    String attemptId = in.text16();
    NavigableMap<Long, Integer> attempts = new TreeMap<>();
    long offset = 0;
    for (int left = in.int32(); left > 0; left--) {
      offset += in.varint();
      attempts.put(offset, (int) in.varint());
    }
    // Cap the remaining time at the lease's original duration, because the clock may have been set
    // back.
    long leftMs = Math.min(visibleAtMs - time.nowMs(), Math.max(0, visibleAtMs - id.popTimeMs()));
    long endsAtMs = time.steadyMs() + leftMs;
    MessageLease.State state = STATES.get(in.hasMore() ? in.uint8() : 0);
    if (!in.hasMore()) {
      return new MessageLease(id, visibleAtMs, endsAtMs, attemptId, attempts, state);
    }
    String reader = in.text();
    boolean alone = in.flag();
    Map<Long, MessageLease.Traits> traits = new HashMap<>();
    attempts
        .keySet()
        .forEach(it -> traits.put(it, new MessageLease.Traits(in.int64(), in.count())));
    return new MessageLease(
        id,
        visibleAtMs,
        endsAtMs,
        attemptId,
        attempts,
        alone ? MessageLease.State.ALONE : state,
        reader,
        traits);
  }
}
