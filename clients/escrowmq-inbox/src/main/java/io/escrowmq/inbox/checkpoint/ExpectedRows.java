package io.escrowmq.inbox.checkpoint;

import io.escrowmq.inbox.checkpoint.CheckpointBroker.Checkpoint;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The rows that one tenant's database must have: the last accepted checkpoint, and the rows of this
 * instance's later transactions. Thread-safe.
 */
final class ExpectedRows {

  /** Transactions wait while no checkpoint covers this many messages. */
  private static final int MAX_KEYS = 200_000;

  /**
   * Concurrent transactions are not recorded in commit order, so several of the last are checked.
   */
  private static final int MAX_CHECKED_TRANSACTIONS = 32;

  private record Commit(long stamp, List<String> keys) {}

  private final AtomicLong stamps;
  private final List<Commit> commits = new ArrayList<>();
  private int keyCount;
  private @Nullable Checkpoint checkpoint;
  private long checkpointStamp;

  /**
   * Creates an instance that expects nothing.
   *
   * @param stamps orders the commits, the checkpoints and the beginnings of transactions
   */
  ExpectedRows(AtomicLong stamps) {
    this.stamps = stamps;
  }

  synchronized void add(List<String> keys) {
    if (!keys.isEmpty()) {
      commits.add(new Commit(stamps.incrementAndGet(), List.copyOf(keys)));
      keyCount += keys.size();
    }
  }

  synchronized boolean admitsTransactions() {
    return checkpoint != null && keyCount < MAX_KEYS;
  }

  synchronized Optional<Checkpoint> checkpoint() {
    return Optional.ofNullable(checkpoint);
  }

  synchronized List<String> keysUntil(long stamp) {
    return commits.stream()
        .filter(it -> it.stamp() <= stamp)
        .flatMap(it -> it.keys().stream())
        .toList();
  }

  /** Replaces the transactions up to a stamp by the checkpoint that covers them. */
  synchronized void cover(long stamp, Checkpoint accepted) {
    commits.removeIf(it -> it.stamp() <= stamp);
    keyCount = commits.stream().mapToInt(it -> it.keys().size()).sum();
    if (!accepted.equals(checkpoint)) {
      checkpoint = accepted;
      checkpointStamp = stamps.incrementAndGet();
    }
  }

  /** Returns whether a connection sees the last rows that were committed up to a stamp. */
  boolean areVisible(CheckpointTable table, Connection connection, long stamp) throws SQLException {
    List<String> keys = new ArrayList<>();
    Checkpoint expected;
    synchronized (this) {
      expected = checkpointStamp <= stamp ? checkpoint : null;
      for (int i = commits.size() - 1; i >= 0 && keys.size() < MAX_CHECKED_TRANSACTIONS; i--) {
        if (commits.get(i).stamp() <= stamp) {
          keys.add(commits.get(i).keys().get(commits.get(i).keys().size() - 1));
        }
      }
    }
    return (expected == null || table.read(connection).checkpoint().isAtOrAfter(expected))
        && table.hasProcessed(connection, keys);
  }
}
