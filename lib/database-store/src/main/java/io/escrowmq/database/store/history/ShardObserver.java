package io.escrowmq.database.store.history;

import io.escrowmq.spi.storage.StorageException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the newest commit seen in each shard, including the shards of other servers. A server
 * that takes a shard over then notices a database that has gone back in time, even if the shard's
 * owner failed together with the database. Thread-safe.
 */
public final class ShardObserver {

  private static final Logger LOG = LoggerFactory.getLogger(ShardObserver.class);

  private final IntFunction<Optional<CommitMark>> newestCommit;
  private final Map<Integer, CommitMark> marks = new ConcurrentHashMap<>();
  private final Set<Integer> changed = ConcurrentHashMap.newKeySet();
  private final Set<Integer> unreadable = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean reading = new AtomicBoolean();
  private final AtomicBoolean retrying = new AtomicBoolean();

  /** Creates an observer with a function that reads the newest commit of a shard. */
  public ShardObserver(IntFunction<Optional<CommitMark>> newestCommit) {
    this.newestCommit = newestCommit;
  }

  /** Returns the latest commit that was seen in the shard. */
  public CommitMark last(int shard) {
    return marks.getOrDefault(shard, CommitMark.NONE);
  }

  /** Whether the shard was seen to change. A single reading may be that of a restored database. */
  public boolean hasSeenCommits(int shard) {
    return changed.contains(shard);
  }

  /**
   * Reads the newest commits of the shards in the background, because a read may wait for a paused
   * writer, and the caller has leases to renew. Shards whose last read failed are read on a second
   * thread, so that they do not delay the others.
   */
  public void observeAsync(List<Integer> shards) {
    observeAsync(shards.stream().filter(it -> !unreadable.contains(it)).toList(), reading);
    observeAsync(shards.stream().filter(unreadable::contains).toList(), retrying);
  }

  private void observeAsync(List<Integer> shards, AtomicBoolean running) {
    if (!shards.isEmpty() && running.compareAndSet(false, true)) {
      Thread _ =
          Thread.ofVirtual()
              .name("database-shard-observer")
              .start(() -> {
                try {
                  shards.forEach(this::observe);
                } finally {
                  running.set(false);
                }
              });
    }
  }

  /** Reads the newest commit of the shard. Blocks. */
  public void observe(int shard) {
    try {
      newestCommit
          .apply(shard)
          .ifPresent(newest -> {
            if (!marks.getOrDefault(shard, newest).equals(newest)) {
              changed.add(shard);
            }
            marks.merge(shard, newest, (known, _) -> known.isLostIn(newest) ? known : newest);
          });
      unreadable.remove(shard);
    } catch (StorageException e) {
      unreadable.add(shard);
      // Log at debug level only, because the lease renewal already reports an unresponsive
      // database.
      LOG.debug("the newest commit of shard {} cannot be read", shard, e);
    }
  }
}
