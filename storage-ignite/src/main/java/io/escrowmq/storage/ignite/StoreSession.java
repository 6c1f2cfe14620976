package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_STORE;

import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.spi.storage.StorageException;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.ignite.table.RecordView;
import org.apache.ignite.table.Tuple;
import org.apache.ignite.tx.Transaction;
import org.apache.ignite.tx.TransactionOptions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One server's ownership of a store. Every transaction locks the {@link StoreRow} first, and
 * commits only if that row is the one which this session wrote last. Not thread-safe.
 *
 * <p>The row is also the only evidence of a commit. Ignite 3.1 reports success for the commit of a
 * transaction that it has already rolled back, as after a timeout (source: {@code
 * ReadWriteTransactionImpl.finish}), so the row is read back after each commit.
 */
final class StoreSession {

  private static final Logger LOG = LoggerFactory.getLogger(StoreSession.class);

  /** Bounds the time for which the locks of a paused server block its successor. */
  static final long BASE_TIMEOUT_MS = 3_000;

  static final long TIMEOUT_MS_PER_ROW = 2;
  private static final int MAX_TIMEOUT_FACTOR = 8;

  private final IgniteConnection connection;
  private final StoreReader reader;
  private final LockingQueries queries;
  private final String id = SessionRandomness.newSessionId();
  private long attempts;

  /** Grows while groups fail, so that a slow cluster can finish a large group. */
  private int timeoutFactor = 1;

  private StoreRow committed = StoreRow.of(null);
  private @Nullable StoreRow inDoubt;
  private @Nullable StoreRow foreign;

  StoreSession(IgniteConnection connection, StoreReader reader, LockingQueries queries) {
    this.queries = queries;
    this.connection = connection;
    this.reader = reader;
  }

  /** Returns the newest row that this session is known to have committed. */
  StoreRow committed() {
    return committed;
  }

  /** Whether the outcome of the last group is unknown, until a {@link #heartbeat} resolves it. */
  boolean isInDoubt() {
    return inDoubt != null;
  }

  /** Returns the row that was found in place of this session's row, if the store is lost. */
  Optional<StoreRow> foreign() {
    return Optional.ofNullable(foreign);
  }

  /** Takes the store, unless the check throws. The check runs while the store's row is locked. */
  void claim(Consumer<StoreRow> check) {
    committed =
        replace(found -> {
          if (!found.owner().equals(id)) {
            check.accept(found);
          }
          return found.ownedBy(id, ++attempts);
        });
    foreign = null;
    inDoubt = null;
  }

  /** Commits the next group. After an exception, nothing was written unless {@link #isInDoubt}. */
  void commit(StoreCounters counters, long headsPosition, RowChanges changes) {
    counters.lastGroup = committed.counters().lastGroup + 1;
    StoreRow next = committed.next(++attempts, headsPosition, counters);
    long timeoutMs = (BASE_TIMEOUT_MS + TIMEOUT_MS_PER_ROW * changes.size()) * timeoutFactor;
    timeoutFactor = Math.min(MAX_TIMEOUT_FACTOR, 2 * timeoutFactor);
    Function<Transaction, StoreRow> writes =
        transaction -> {
          requireOwn(
              StoreRow.of(
                  IgniteFailures.await(() ->
                      connection
                          .view(MQ_STORE)
                          .getAndUpsertAsync(transaction, next.toTuple(reader.store())))));
          changes.send(connection, transaction, timeoutMs);
          inDoubt = next;
          return next;
        };
    try {
      committed = queries.excluding(changes.tables(), () -> commitVerified(timeoutMs, writes));
    } catch (StorageException e) {
      connection.invalidateRoutes();
      throw e;
    }
    inDoubt = null;
    timeoutFactor = 1;
  }

  /**
   * Shows other servers that this one is alive, and resolves a group in doubt. That group's
   * transaction had locked the row, so it cannot commit after the heartbeat has.
   */
  void heartbeat() {
    committed =
        replace(found -> {
          requireOwn(found);
          return found.ownedBy(id, ++attempts);
        });
    inDoubt = null;
  }

  /** Throws unless this session still owns the store, so that its earlier reads were current. */
  void verifyOwnership() {
    if (!StoreRow.read(reader).isSameGroup(committed)) {
      heartbeat();
    }
  }

  /** Lets the next server take the store without waiting. */
  void release() {
    try {
      if (foreign == null) {
        var _ =
            replace(found -> {
              requireOwn(found);
              return found.ownedBy("", ++attempts);
            });
      }
    } catch (StorageException e) {
      LOG.info(
          "could not release the store, so the next server may wait a few seconds: {}",
          e.getMessage());
    }
  }

  private void requireOwn(StoreRow found) {
    StoreRow pending = inDoubt;
    if (found.isSameGroup(committed) || (pending != null && found.isSameGroup(pending))) {
      return;
    }
    foreign = found;
    if (pending != null && found.previousOwner().equals(id)) {
      committed = found.previousGroup() == pending.counters().lastGroup ? pending : committed;
      inDoubt = null;
    }
    throw new StorageException.Fenced("another server has taken the store over");
  }

  private StoreRow replace(UnaryOperator<StoreRow> change) {
    return commitVerified(
        BASE_TIMEOUT_MS,
        transaction -> {
          RecordView<Tuple> view = connection.view(MQ_STORE);
          // A write request that matches no row: see IgniteConnection.inTransaction.
          Tuple absent = committed.ownedBy(id, -1).toTuple(reader.store());
          boolean _ = IgniteFailures.await(() -> view.deleteExactAsync(transaction, absent));
          StoreRow next =
              change.apply(
                  StoreRow.of(
                      IgniteFailures.await(
                          () -> view.getAsync(transaction, MQ_STORE.key(reader.store())))));
          IgniteFailures.await(() -> view.upsertAsync(transaction, next.toTuple(reader.store())));
          return next;
        });
  }

  private StoreRow commitVerified(long timeoutMs, Function<Transaction, StoreRow> writes) {
    StoreRow written =
        IgniteFailures.translate(() ->
            connection.inTransaction(
                new TransactionOptions().timeoutMillis(timeoutMs),
                transaction -> {
                  StoreRow row = writes.apply(transaction);
                  IgniteFailures.await(
                      timeoutMs + IgniteConnection.SHORT_TIMEOUT_MS, transaction::commitAsync);
                  return row;
                }));
    if (!StoreRow.read(reader).isSameTransaction(written)) {
      throw StorageException.retriable(
          "Ignite did not commit a transaction within " + timeoutMs + " ms",
          "Check the load of Ignite's nodes and of this server.");
    }
    return written;
  }
}
