package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices.Check;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The expected contents of one database of a group: a mark, and the rows acknowledged since.
 * Acknowledgements need no lock; the other methods need the lock of the group. Blocks.
 */
final class VerifiedDatabase {

  static final int MAX_EXPECTED_ROWS = 100_000;
  private static final int MAX_CHECK_LENGTH = 1 << 20;
  private static final int VERSION = 1;

  /**
   * The stored state.
   *
   * @param key the random name of the mark in the database, so a new store reads no former mark
   * @param mark the last mark that the database has confirmed, which is a time; or 0
   * @param seenMs the time of a request, which is only renewed for a database that appeared later
   */
  record State(String key, long mark, long firstMs, long seenMs) {

    Bytes encode() {
      return Bytes.wrap(
          new ByteWriter()
              .int8(VERSION)
              .text(key)
              .int64(mark)
              .int64(firstMs)
              .int64(seenMs)
              .toArray());
    }

    static State decode(TableRow row) {
      ByteReader in = ByteReader.ofRow("a verified database", row.value().toArray(), VERSION);
      return new State(in.text(), in.int64(), in.int64(), in.int64());
    }
  }

  /**
   * The check that the database is asked for. Its rows never change, because its mark stands for
   * them.
   */
  record Offer(Check check, List<String> keys, long oldestMs) {}

  private final Storage storage;
  private final String group;
  private final String id;

  /** The rows by the end of their store key, which begins with the time of the acknowledgement. */
  private final ConcurrentNavigableMap<String, String> expected = new ConcurrentSkipListMap<>();

  private volatile State state;
  private @Nullable Offer offer;
  private long lastOfferedMark;

  VerifiedDatabase(Storage storage, String group, String id, State state) {
    this.storage = storage;
    this.group = group;
    this.id = id;
    this.state = state;
  }

  String group() {
    return group;
  }

  String id() {
    return id;
  }

  State state() {
    return state;
  }

  /** Whether the group has acknowledged a message with this database. */
  boolean isUsed() {
    return state.mark() > 0 || !expected.isEmpty();
  }

  boolean isFull() {
    return expected.size() >= MAX_EXPECTED_ROWS;
  }

  void onLoaded(String key, String row) {
    expected.put(key, row);
  }

  /** Stores rows, by keys of their own. A check gets only stored rows, so it can delete them. */
  void expect(List<String> rows, long nowMs, String uniqueKey) {
    Map<String, String> added = new HashMap<>();
    rows.forEach(row -> added.put(nowMs + "-" + uniqueKey + "-" + added.size(), row));
    List<Mutation> puts = new ArrayList<>();
    added.forEach((key, row) ->
        puts.add(new Mutation.Put(CheckpointKeys.TABLE, storeKey(key), Bytes.utf8(row))));
    StoreWrites.inChunks(storage, puts, () -> expected.putAll(added));
  }

  Optional<Offer> offered() {
    return Optional.ofNullable(offer);
  }

  /** Returns the open check, or else a new one with the oldest rows. */
  Check offer(long nowMs) {
    if (offer == null || offer.keys().isEmpty()) {
      List<String> keys = new ArrayList<>();
      List<String> rows = new ArrayList<>();
      int length = 0;
      for (Map.Entry<String, String> row : expected.entrySet()) {
        length += row.getValue().length();
        if (length > MAX_CHECK_LENGTH) {
          break;
        }
        keys.add(row.getKey());
        rows.add(row.getValue());
      }
      lastOfferedMark = Math.max(Math.max(lastOfferedMark, state.mark()) + 1, nowMs);
      long next = keys.isEmpty() ? state.mark() : lastOfferedMark;
      long oldestMs = keys.isEmpty() ? nowMs : Long.parseLong(keys.getFirst().split("-", 2)[0]);
      offer = new Offer(new Check(state.key(), state.mark(), next, rows), keys, oldestMs);
    }
    return offer.check();
  }

  void store(State next) {
    StoreWrites.atomic(storage, new Mutation.Put(CheckpointKeys.TABLE, stateKey(), next.encode()));
    state = next;
  }

  /** Ends the open check. The mark is stored first, because it replaces the rows. */
  void settle(long mark, Collection<String> keys) {
    List<Mutation> rows = deletions(keys);
    State next = new State(state.key(), mark, state.firstMs(), state.seenMs());
    rows.addFirst(new Mutation.Put(CheckpointKeys.TABLE, stateKey(), next.encode()));
    StoreWrites.inChunks(storage, rows);
    state = next;
    keys.forEach(expected::remove);
    offer = null;
  }

  /** Expects only the given mark from now on. */
  void restartAt(long mark) {
    settle(mark, List.copyOf(expected.keySet()));
  }

  void delete() {
    List<Mutation> rows = deletions(expected.keySet());
    rows.add(new Mutation.Delete(CheckpointKeys.TABLE, stateKey()));
    StoreWrites.inChunks(storage, rows);
  }

  private List<Mutation> deletions(Collection<String> keys) {
    List<Mutation> rows = new ArrayList<>();
    keys.forEach(it -> rows.add(new Mutation.Delete(CheckpointKeys.TABLE, storeKey(it))));
    return rows;
  }

  private Bytes stateKey() {
    return CheckpointKeys.VERIFIED.of(group, id);
  }

  private Bytes storeKey(String key) {
    return CheckpointKeys.EXPECTED.of(group, id + "@" + key);
  }
}
