package io.escrowmq.storage.commitlog.replica;

import java.util.ArrayList;
import java.util.List;

/** An in-memory substitute for the committed Raft log. Thread-safe. */
final class InMemoryRaftLog {

  private final List<Entry> entries = new ArrayList<>();
  private long epoch;
  private long lastIndex;

  record Entry(EntryId id, LogChunk piece) {}

  /** Continues the log after an entry whose predecessors are no longer available. */
  synchronized void beginAfter(EntryId last) {
    epoch = Math.max(epoch, last.epoch());
    lastIndex = Math.max(lastIndex, last.index());
  }

  /** Starts the next leader epoch, and returns it. */
  synchronized long nextEpoch() {
    return ++epoch;
  }

  /** Returns the current leader epoch. */
  synchronized long epoch() {
    return epoch;
  }

  /** Whether no later epoch has started. */
  synchronized boolean isNewest(long ofEpoch) {
    return epoch == ofEpoch;
  }

  /** Commits a chunk in the current epoch, even if an earlier leader created the chunk. */
  synchronized EntryId add(LogChunk piece) {
    EntryId id = new EntryId(epoch, ++lastIndex);
    entries.add(new Entry(id, piece));
    return id;
  }

  /** Returns the entries after an index. */
  synchronized List<Entry> after(long index) {
    return entries.stream().filter(entry -> entry.id().index() > index).toList();
  }

  /** Discards the entries up to the index. */
  synchronized void dropUpTo(long index) {
    entries.removeIf(entry -> entry.id().index() <= index);
  }
}
