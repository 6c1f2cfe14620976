package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.StorageException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.ignite.table.Tuple;
import org.apache.ignite.tx.Transaction;
import org.apache.ignite.tx.TransactionOptions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the rows of one store. Thread-safe.
 *
 * <p>Outside a snapshot, {@link #get} returns the newest committed row. All other reads use the
 * client's observable timestamp: they see every commit of this client, but can miss the last
 * seconds of other clients until {@link #catchUp} is called. Lookups omit {@link TombstoneRows}; a
 * query must exclude them itself.
 */
final class StoreReader {

  private static final Logger LOG = LoggerFactory.getLogger(StoreReader.class);
  private static final int SHORT_QUERY_ATTEMPTS = 4;
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(1);

  /** Ignite's default of ten minutes would end a backup. */
  private static final long LONG_SNAPSHOT_TIMEOUT_MS = Duration.ofDays(7).toMillis();

  private final IgniteConnection connection;
  private final String store;
  private final @Nullable Transaction snapshot;
  private final @Nullable LockingQueries locking;
  private volatile boolean closed;

  StoreReader(IgniteConnection connection, String store) {
    this(connection, store, null, null);
  }

  /**
   * Creates the reader of a store's owner. Only the owner may take locks, so that a paused server
   * cannot block the shards of other servers.
   */
  StoreReader(IgniteConnection connection, String store, LockingQueries locking) {
    this(connection, store, null, locking);
  }

  private StoreReader(
      IgniteConnection connection,
      String store,
      @Nullable Transaction snapshot,
      @Nullable LockingQueries locking) {
    this.locking = locking;
    this.connection = connection;
    this.store = store;
    this.snapshot = snapshot;
  }

  String store() {
    return store;
  }

  Optional<Tuple> get(IgniteTable table, Object... key) {
    return lookUp(table, table.key(store, key));
  }

  private Optional<Tuple> lookUp(IgniteTable table, Tuple key) {
    return read(() ->
            IgniteFailures.await(
                timeoutMs(),
                () ->
                    connection.view(table).getAsync(snapshot, key).thenApply(Optional::ofNullable)))
        .filter(row -> !TombstoneRows.isTombstone(table, row));
  }

  /** Returns the rows that exist, in the order of their keys. */
  List<Tuple> getAll(IgniteTable table, List<Tuple> keys) {
    checkOpen();
    if (keys.isEmpty()) {
      return List.of();
    }
    if (keys.size() == 1) {
      return lookUp(table, keys.getFirst()).stream().toList();
    }
    // Without a read-only transaction, Ignite would lock the rows.
    return read(() ->
        inSnapshot(reader ->
            IgniteFailures.await(
                    timeoutMs() + StoreSession.TIMEOUT_MS_PER_ROW * keys.size(),
                    () -> connection.view(table).getAllAsync(reader.snapshot, keys))
                .stream()
                .filter(row -> row != null && !TombstoneRows.isTombstone(table, row))
                .toList()));
  }

  /** Returns the rows of a table whose keys end with the numbers from 0, without gaps. */
  List<Tuple> getNumbered(IgniteTable table, Object... keyPrefix) {
    return Stream.iterate(0, number -> number + 1)
        .map(number -> get(table, Stream.concat(Stream.of(keyPrefix), Stream.of(number)).toArray()))
        .takeWhile(Optional::isPresent)
        .map(Optional::orElseThrow)
        .toList();
  }

  /** Runs a query whose first parameter is the name of the store. */
  List<Tuple> query(IgniteTable table, String sql, Object... arguments) {
    checkOpen();
    Object[] all = Stream.concat(Stream.of(store), Stream.of(arguments)).toArray();
    return Optional.ofNullable(locking)
        .flatMap(queries -> queries.tryQuery(store, table, sql, all))
        .orElseGet(() -> read(() -> queryWithoutLocks(sql, all)));
  }

  /**
   * A read-only query can run on a replica that is catching up after a restart, and then waits for
   * that replica. Outside a snapshot, a new attempt can reach another node.
   */
  private List<Tuple> queryWithoutLocks(String sql, Object[] arguments) {
    for (int attempt = 0; snapshot == null && attempt < SHORT_QUERY_ATTEMPTS; attempt++) {
      try {
        return connection.query(null, IgniteConnection.SHORT_TIMEOUT_MS, sql, arguments);
      } catch (StorageException e) {
        LOG.debug("a read-only query is repeated: {}", e.getMessage());
        checkOpen();
      }
    }
    return connection.query(snapshot, IgniteConnection.OPERATION_TIMEOUT_MS, sql, arguments);
  }

  /** Runs reads against one state of the store, which the first read determines. */
  <T> T inSnapshot(Function<StoreReader, T> reads) {
    return inReadOnlyTransaction(IgniteConnection.OPERATION_TIMEOUT_MS, reads);
  }

  /** Like {@link #inSnapshot}, for a backup. */
  <T> T inLongSnapshot(Function<StoreReader, T> reads) {
    return inReadOnlyTransaction(LONG_SNAPSHOT_TIMEOUT_MS, reads);
  }

  private <T> T inReadOnlyTransaction(long timeoutMs, Function<StoreReader, T> reads) {
    checkOpen();
    return snapshot != null
        ? reads.apply(this)
        : connection.inTransaction(
            new TransactionOptions().readOnly(true).timeoutMillis(timeoutMs),
            transaction -> reads.apply(new StoreReader(connection, store, transaction, null)));
  }

  /**
   * Makes all completed commits of other clients visible. A write request advances the observable
   * timestamp to the clock of the store's primary replica, even if the request changes no row.
   */
  void catchUp() {
    boolean _ = read(() -> IgniteFailures.await(() -> connection.emptyWrite(null, store)));
  }

  void checkOpen() {
    if (closed) {
      throw new StorageException.Closed();
    }
  }

  void close() {
    closed = true;
  }

  private <T> T read(Callable<T> request) {
    return IgniteFailures.retry(
        snapshot == null ? RETRY_TIMEOUT : Duration.ZERO,
        () -> {
          checkOpen();
          return IgniteFailures.translate(request);
        });
  }

  private long timeoutMs() {
    return snapshot == null
        ? IgniteConnection.SHORT_TIMEOUT_MS
        : IgniteConnection.OPERATION_TIMEOUT_MS;
  }
}
