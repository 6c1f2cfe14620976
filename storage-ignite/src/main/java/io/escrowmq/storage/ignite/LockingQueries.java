package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.ignite.table.Tuple;
import org.apache.ignite.tx.Transaction;
import org.apache.ignite.tx.TransactionOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs short queries of a store's owner in read-write transactions, between the commits that change
 * their table. Thread-safe.
 *
 * <p>In Ignite 3.1, each read-only query waits for the next heartbeat of the meta storage, up to
 * 250 ms (source: {@code MappingServiceImpl}, IGNITE-26465), and then for its replica's safe time.
 * A read-write query goes to the primary replica at once, but takes locks, and Ignite aborts the
 * younger transaction of a conflict. The locks of this class only avoid such aborts; correctness
 * does not depend on them.
 */
final class LockingQueries {

  private static final Logger LOG = LoggerFactory.getLogger(LockingQueries.class);

  /** Limits a query, and the time for which a query and a commit wait for each other. */
  private static final long TIMEOUT_MS = 250;

  /**
   * A failed statement is skipped for this multiple of the time for which it delayed the writer.
   */
  private static final int BACKOFF_FACTOR = 10;

  private final IgniteConnection connection;
  private final Map<IgniteTable, ReadWriteLock> locks = new EnumMap<>(IgniteTable.class);
  private final Map<String, Long> skippedUntilMs = new ConcurrentHashMap<>();

  LockingQueries(IgniteConnection connection) {
    this.connection = connection;
    for (IgniteTable table : IgniteTable.values()) {
      locks.put(table, new ReentrantReadWriteLock(true));
    }
  }

  /** Returns the rows, or empty if the caller must use a read-only query. */
  Optional<List<Tuple>> tryQuery(String store, IgniteTable table, String sql, Object[] arguments) {
    TimeSource time = TimeSource.system();
    Lock lock = Objects.requireNonNull(locks.get(table)).readLock();
    if (time.steadyMs() < skippedUntilMs.getOrDefault(sql, Long.MIN_VALUE) || !tryLock(lock)) {
      return Optional.empty();
    }
    long startMs = time.steadyMs();
    try {
      return IgniteFailures.translate(() ->
          connection.inTransaction(
              new TransactionOptions().timeoutMillis(StoreSession.BASE_TIMEOUT_MS),
              transaction -> {
                pinCommitPartition(transaction, store);
                List<Tuple> rows = connection.query(transaction, TIMEOUT_MS, sql, arguments);
                IgniteFailures.await(transaction::commitAsync);
                return Optional.of(rows);
              }));
    } catch (StorageException e) {
      LOG.debug("a query of {} is repeated without locks: {}", table, e.getMessage());
      skippedUntilMs.put(
          sql, time.steadyMs() + BACKOFF_FACTOR * Math.min(TIMEOUT_MS, time.steadyMs() - startMs));
      return Optional.empty();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Makes the store's partition record the outcome. A query would choose a random partition
   * (source: {@code ExecutionServiceImpl.enlistPartitions}), and keep its locks if that partition's
   * node has failed.
   */
  private void pinCommitPartition(Transaction transaction, String store) {
    boolean _ = IgniteFailures.await(TIMEOUT_MS, () -> connection.emptyWrite(transaction, store));
  }

  /** Runs a commit after the current queries of its tables, and before the next ones. */
  void excluding(Set<IgniteTable> tables, Runnable commit) {
    List<Lock> held = new ArrayList<>();
    try {
      locks.forEach((table, lock) -> {
        if (tables.contains(table) && tryLock(lock.writeLock())) {
          held.add(lock.writeLock());
        }
      });
      commit.run();
    } finally {
      held.forEach(Lock::unlock);
    }
  }

  private static boolean tryLock(Lock lock) {
    try {
      return lock.tryLock(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
