package io.escrowmq.streams.runtime;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.ReadState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores the small, short-lived keys of one store partition in a few rows, called segments, instead
 * of a row for each slot and timer ({@code docs/internals/formats/streams.md}). A key is either in
 * the changelog or in rows of its own, never in both. Keys in the changelog stay cached. Not
 * thread-safe.
 */
final class StateChangelog {
  /**
   * The largest size limit that {@code limitTo} gives a changelog. The value is small because a new
   * owner of the partition must read the whole changelog.
   */
  static final int MAX_BYTES = 256 << 10;

  /** The approximate heap size of cached keys, as a multiple of the size of their records. */
  static final int HEAP_FACTOR = 8;

  private static final int FORMAT = 1;
  private static final int MAX_SEGMENTS = 128;
  private static final int MERGED_SEGMENTS = 16;

  /**
   * The size at which a segment is closed. Deleting a segment writes its remaining keys as separate
   * rows, and this size keeps those rows within the spare capacity of a commit.
   */
  private static final int SEGMENT_BYTES = 6 << 10;

  private final StorePartition part;
  private final Deque<Segment> segments = new ArrayDeque<>();
  private @Nullable ByteWriter openRecords;
  private boolean restored;
  private long nextNumber;
  private long sizeBytes;
  private long limitBytes;

  /** One row of the changelog. */
  static final class Segment {
    private final long number;
    private final List<StateKey> keys = new ArrayList<>();
    private long writtenIn = -1;
    private int sizeBytes;

    /** The number of keys whose latest record is in this segment. */
    private int liveKeys;

    private Segment(long number) {
      this.number = number;
    }

    private List<KeyState> live(StorePartition part) {
      return liveKeys == 0
          ? List.of()
          : keys.stream()
              .flatMap(key -> Stream.ofNullable(part.find(key)))
              .filter(it -> it.segment == this)
              .toList();
    }
  }

  /** Creates the changelog. {@code empty} is true if the broker is known to have no segments. */
  StateChangelog(StorePartition part, boolean empty) {
    this.part = part;
    this.restored = empty;
  }

  boolean needsRestore() {
    return !restored;
  }

  /** Caches the keys of the stored segments. Must precede any other access to the store. */
  void restore(List<ReadState.Row> rows) {
    Set<StateKey> seen = new HashSet<>();
    for (int i = rows.size() - 1; i >= 0; i--) {
      Segment segment = new Segment(part.store.segmentOf(rows.get(i).key()));
      segment.sizeBytes = rows.get(i).value().length;
      sizeBytes += segment.sizeBytes;
      nextNumber = Math.max(nextNumber, segment.number + 1);
      segments.addFirst(segment);
      for (ByteReader in = new ByteReader(rows.get(i).value()).version(FORMAT); in.hasMore(); ) {
        StateKey key = new StateKey(in.bytes());
        byte[] slots = in.bytes();
        if (seen.add(key) && slots.length > 0) {
          assign(part.addSlots(key, PackedSlots.unpack(slots)), segment);
        }
      }
    }
    restored = true;
  }

  /**
   * Adds the timers of the changelog's keys to the timer cache. The cache cannot load these timers
   * from the broker, because keys in the changelog have no timer rows.
   */
  void offerTimers() {
    for (Segment segment : segments) {
      segment.live(part).forEach(it -> part.timerCache.move(it.key, StateStore.NEVER, it.dueMs));
    }
  }

  void limitTo(long bytes) {
    limitBytes = Math.min(bytes, MAX_BYTES);
  }

  boolean acceptsKeys() {
    return sizeBytes < 2 * limitBytes && segments.size() < 2 * MAX_SEGMENTS;
  }

  /**
   * Whether the oldest segment should be deleted: it has no key's latest record, or the changelog
   * has too many bytes or segments.
   */
  private boolean needsTruncation() {
    return !segments.isEmpty()
        && (segments.element().liveKeys == 0
            || sizeBytes > limitBytes
            || segments.size() > MAX_SEGMENTS);
  }

  /** Appends the current slots of a key. */
  void put(KeyState state, CommitRows rows) {
    assign(state, append(state, state.packed(), rows));
  }

  /**
   * Takes a key out of the changelog: appends a tombstone record, and writes the key's remaining
   * values, if any, as separate rows.
   */
  void remove(KeyState state, CommitRows rows) {
    Segment unused = append(state, PackedSlots.EMPTY, rows);
    assign(state, null);
    if (!state.isEmpty()) {
      rows.addAll(part, CommitRows.rowsOf(part, state));
    }
  }

  private Segment append(KeyState state, byte[] slots, CommitRows rows) {
    if (openRecords != null && openRecords.size() >= SEGMENT_BYTES) {
      flush(rows);
    }
    ByteWriter records = openRecords;
    if (records == null) {
      records = new ByteWriter(PackedSlots.MAX_BYTES).number(FORMAT);
      openRecords = records;
      segments.add(new Segment(nextNumber++));
    }
    records.bytes(state.key.bytes()).bytes(slots);
    return segments.getLast();
  }

  private static void assign(KeyState state, @Nullable Segment segment) {
    if (state.segment != null) {
      state.segment.liveKeys--;
    }
    state.segment = segment;
    if (segment != null) {
      segment.liveKeys++;
      segment.keys.add(state.key);
    }
  }

  /** Adds the open segment to the commit. */
  void flush(CommitRows rows) {
    if (openRecords != null) {
      byte[] value = openRecords.toArray();
      openRecords = null;
      Segment segment = segments.getLast();
      segment.sizeBytes = value.length;
      segment.writtenIn = rows.batchNumber;
      sizeBytes += value.length;
      rows.add(part, CommitRows.insertion(rowKey(segment), value));
    }
  }

  /**
   * Deletes obsolete or excess segments while the commit has room, and moves each key whose latest
   * record is in such a segment to separate rows. Segments are deleted oldest first, so that a
   * key's tombstone is never deleted before the key's older records.
   */
  void truncate(CommitRows rows) {
    if (segments.size() > MAX_SEGMENTS && sizeBytes <= limitBytes / 2) {
      mergeOldest(rows);
    }
    // A segment that this commit writes cannot also be deleted by it, because a commit may change a
    // row only once.
    while (needsTruncation() && segments.element().writtenIn != rows.batchNumber) {
      Segment oldest = segments.element();
      List<KeyState> live = oldest.live(part);
      List<Commit.Change> changes = new ArrayList<>();
      changes.add(CommitRows.deletion(rowKey(oldest), oldest.sizeBytes));
      live.forEach(state -> changes.addAll(CommitRows.rowsOf(part, state)));
      if (!rows.hasRoomFor(changes)) {
        return;
      }
      rows.addAll(part, changes);
      for (KeyState state : live) {
        state.segment = null;
        state.changedIn = rows.batchNumber;
      }
      sizeBytes -= segments.remove().sizeBytes;
    }
  }

  /**
   * Replaces the oldest segments by appending their current keys again. Each commit adds a segment,
   * so with frequent small commits the segment limit would otherwise push keys out of the changelog
   * within a second.
   */
  private void mergeOldest(CommitRows rows) {
    List<Segment> oldest = segments.stream().limit(MERGED_SEGMENTS).toList();
    List<Commit.Change> deletions =
        oldest.stream().map(it -> CommitRows.deletion(rowKey(it), it.sizeBytes)).toList();
    if (rows.hasRoomFor(4 * MERGED_SEGMENTS, MAX_BYTES)) {
      oldest.forEach(segment -> segment.live(part).forEach(state -> put(state, rows)));
      flush(rows);
      rows.addAll(part, deletions);
      oldest.forEach(segment -> sizeBytes -= segments.remove().sizeBytes);
    }
  }

  private byte[] rowKey(Segment segment) {
    return part.store.segmentRow(part.partition(), segment.number);
  }
}
