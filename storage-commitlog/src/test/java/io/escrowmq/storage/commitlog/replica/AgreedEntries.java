package io.escrowmq.storage.commitlog.replica;

import java.util.ArrayList;
import java.util.List;

/** The log that members have agreed on, in memory: what a majority would have. Thread-safe. */
final class AgreedEntries {

  private final List<Entry> entries = new ArrayList<>();
  private long epoch;
  private long lastIndex;

  /** An entry. */
  record Entry(EntryId id, LogChunk piece) {}

  /** Goes on after entries that nobody has any more. */
  synchronized void beginAfter(EntryId last) {
    epoch = Math.max(epoch, last.epoch());
    lastIndex = Math.max(lastIndex, last.index());
  }

  /** Begins another leadership. */
  synchronized long nextEpoch() {
    return ++epoch;
  }

  /** The newest leadership. */
  synchronized long epoch() {
    return epoch;
  }

  /** True if nobody else has led since. */
  synchronized boolean isNewest(long ofEpoch) {
    return epoch == ofEpoch;
  }

  /** Adds a piece under the newest leadership, whoever decided it. */
  synchronized EntryId add(LogChunk piece) {
    EntryId id = new EntryId(epoch, ++lastIndex);
    entries.add(new Entry(id, piece));
    return id;
  }

  /** The entries behind an index. */
  synchronized List<Entry> after(long index) {
    return entries.stream().filter(entry -> entry.id().index() > index).toList();
  }

  /** Nobody needs the entries up to the index any more. */
  synchronized void dropUpTo(long index) {
    entries.removeIf(entry -> entry.id().index() <= index);
  }
}
