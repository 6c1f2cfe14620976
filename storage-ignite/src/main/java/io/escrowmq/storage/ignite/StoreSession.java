package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_STORE;

import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.spi.storage.StorageException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.ignite.table.RecordView;
import org.apache.ignite.table.Tuple;
import org.apache.ignite.tx.Transaction;
import org.apache.ignite.tx.TransactionOptions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One server's ownership of a store. A group is committed by a compare-and-set of the {@link
 * StoreRow}, which refers to the group's entry in the {@link RedoLog} and fences former owners. The
 * group is then applied to the other tables, if necessary by the next owner. Not thread-safe.
 *
 * <p>A group is acknowledged after these steps. In each, a former owner's late request is harmless:
 *
 * <ol>
 *   <li>Write the redo record, with auto-commit. Its id is unique.
 *   <li>Commit by the compare-and-set. The store's row names its owner.
 *   <li>Insert bodies, messages and keys, with auto-commit. These rows never change, and are
 *       invisible below a queue's minimum.
 *   <li>Write the other rows, the counters and the {@link TombstoneRows} in a transaction, which
 *       first replaces the store's row and checks the old one.
 *   <li>Delete rows, with auto-commit. The request matches only tombstones, or keys that are never
 *       used again.
 *   <li>Write the other rows again and clear the reference, fenced as in step 4. Then delete the
 *       redo record.
 * </ol>
 *
 * <p>After an error or a takeover, the owner replaces the store's row, which excludes a late step
 * 2. If the row has a reference, the owner repeats steps 3 to 6. A group with only the rows of step
 * 3 skips steps 4 and 5, and its step 6 is a compare-and-set.
 */
final class StoreSession {

  private static final Logger LOG = LoggerFactory.getLogger(StoreSession.class);

  /** Bounds the time for which the locks of a paused server block its successor. */
  static final long BASE_TIMEOUT_MS = 3_000;

  static final long TIMEOUT_MS_PER_ROW = 2;
  private static final long TIMEOUT_MS_PER_REDO_PART = 500;
  private static final int MAX_TIMEOUT_FACTOR = 8;

  private final IgniteConnection connection;
  private final StoreReader reader;
  private final LockingQueries queries;
  private final RedoLog redoLog;
  private final String id = SessionRandomness.newSessionId();
  private long attempts;

  /** Grows while groups fail, so that a slow cluster can finish a large group. */
  private int timeoutFactor = 1;

  private StoreRow committed = StoreRow.of(null);
  private @Nullable StoreRow inDoubt;
  private @Nullable StoreRow foreign;

  StoreSession(
      IgniteConnection connection, StoreReader reader, LockingQueries queries, RedoLog redoLog) {
    this.queries = queries;
    this.connection = connection;
    this.reader = reader;
    this.redoLog = redoLog;
  }

  /** Returns the newest row that this session is known to have committed. */
  StoreRow committed() {
    return committed;
  }

  /**
   * Whether the last group may be committed but is not complete, until a {@link #heartbeat}
   * resolves it.
   */
  boolean isInDoubt() {
    return inDoubt != null;
  }

  /** Returns the row that was found in place of this session's row, if the store is lost. */
  Optional<StoreRow> foreign() {
    return Optional.ofNullable(foreign);
  }

  /**
   * Takes the store and completes its last group, unless the check throws. The check runs while the
   * store's row is locked.
   */
  void claim(Consumer<StoreRow> check) {
    commitVerified(
        BASE_TIMEOUT_MS,
        transaction -> {
          RecordView<Tuple> view = connection.view(MQ_STORE);
          // The first request must be a write: see IgniteConnection.inTransaction.
          boolean _ =
              IgniteFailures.await(() -> connection.emptyWrite(transaction, reader.store()));
          StoreRow found =
              StoreRow.of(
                  IgniteFailures.await(
                      () -> view.getAsync(transaction, MQ_STORE.key(reader.store()))));
          if (!found.owner().equals(id)) {
            check.accept(found);
          }
          StoreRow next = found.ownedBy(id, ++attempts);
          IgniteFailures.await(() -> view.upsertAsync(transaction, next.toTuple(reader.store())));
          return next;
        });
    foreign = null;
    replayIfIncomplete();
  }

  /**
   * Commits and applies the next group. After an exception, nothing was written unless {@link
   * #isInDoubt}.
   */
  void commit(StoreCounters counters, long headsPosition, RowChanges changes) {
    StoreCounters unapplied = committed.counters().copy();
    counters.lastGroup = ++unapplied.lastGroup;
    StoreRow applied = committed.next(0, headsPosition, counters, null);
    changes.upserts().put(MQ_STORE, List.of(applied.toTuple(reader.store())));
    RedoLog.Entry redo = redoLog.write(id + "-" + ++attempts, counters.lastGroup, changes);
    inDoubt = committed.next(attempts, committed.headsPosition(), unapplied, redo.id());
    compareAndSet(committed, inDoubt);
    apply(redo, false);
    onComplete();
  }

  /**
   * Shows other servers that this one is alive, and resolves a group in doubt, whose
   * compare-and-set cannot succeed after that of the heartbeat.
   */
  void heartbeat() {
    setOwner(id);
    replayIfIncomplete();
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
        setOwner("");
      }
    } catch (StorageException e) {
      LOG.info(
          "could not release the store, so the next server may wait a few seconds: {}",
          e.getMessage());
    }
  }

  private void setOwner(String owner) {
    StoreRow found = StoreRow.read(reader);
    requireOwn(found);
    compareAndSet(found, found.ownedBy(owner, ++attempts));
  }

  private void replayIfIncomplete() {
    String redoId = committed.redoId();
    if (redoId != null) {
      inDoubt = committed;
      apply(readRedo(redoId), true);
    }
    onComplete();
  }

  private RedoLog.Entry readRedo(String redoId) {
    try {
      return redoLog.read(redoId);
    } catch (StorageException.Corrupt e) {
      // A successor may have completed the group, and deleted the record.
      requireOwn(StoreRow.read(reader));
      throw e;
    }
  }

  private void onComplete() {
    inDoubt = null;
    timeoutFactor = 1;
  }

  /**
   * Readers see the mutable rows, the deletions and the counters at once, and after the messages.
   */
  private void apply(RedoLog.Entry redo, boolean replay) {
    RowChanges changes = redo.changes();
    long timeoutMs = nextTimeoutMs(redo);
    StoreRow target =
        StoreRow.of(Objects.requireNonNull(changes.upserts().get(MQ_STORE)).getFirst());
    RowSender rows = new RowSender(connection, changes, timeoutMs);
    queries.excluding(changes.tables(), () -> rows.insertWriteOnceRows(replay));
    if (rows.hasMutableRows() || rows.hasDeletions()) {
      StoreRow next =
          committed.next(++attempts, target.headsPosition(), target.counters(), redo.id());
      queries.excluding(
          changes.tables(),
          () -> {
            commitFenced(
                next,
                timeoutMs,
                transaction -> {
                  rows.upsertMutableRows(transaction);
                  rows.upsertTombstones(transaction);
                });
            rows.deleteRows();
          });
    }
    StoreRow complete = committed.next(++attempts, target.headsPosition(), target.counters(), null);
    if (rows.hasMutableRows()) {
      queries.excluding(
          changes.tables(), () -> commitFenced(complete, timeoutMs, rows::upsertMutableRows));
    } else {
      compareAndSet(committed, complete);
    }
    redoLog.delete(redo);
  }

  private long nextTimeoutMs(RedoLog.Entry redo) {
    long timeoutMs =
        (BASE_TIMEOUT_MS
                + TIMEOUT_MS_PER_ROW * redo.changes().size()
                + TIMEOUT_MS_PER_REDO_PART * redo.parts())
            * timeoutFactor;
    timeoutFactor = Math.min(MAX_TIMEOUT_FACTOR, 2 * timeoutFactor);
    return timeoutMs;
  }

  private void requireOwn(StoreRow found) {
    StoreRow pending = inDoubt;
    if (found.isSameGroup(committed) || (pending != null && found.isSameGroup(pending))) {
      return;
    }
    foreign = found;
    if (pending != null
        && found.previousOwner().equals(id)
        && found.previousGroup() != pending.counters().lastGroup) {
      inDoubt = null;
    }
    throw new StorageException.Fenced("another server has taken the store over");
  }

  private void commitFenced(StoreRow next, long timeoutMs, Consumer<Transaction> writes) {
    Tuple row = next.toTuple(reader.store());
    commitVerified(
        timeoutMs,
        transaction -> {
          requireOwn(
              StoreRow.of(
                  IgniteFailures.await(
                      timeoutMs,
                      () -> connection.view(MQ_STORE).getAndUpsertAsync(transaction, row))));
          writes.accept(transaction);
          return next;
        });
  }

  /**
   * Ignite 3.1 reports success for the commit of a transaction that it has already rolled back, as
   * after a timeout (source: {@code ReadWriteTransactionImpl.finish}). The compare-and-set detects
   * that, and is also the row's second write, which {@link RowSender} explains.
   */
  private void commitVerified(long timeoutMs, Function<Transaction, StoreRow> writes) {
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
    compareAndSet(written, written);
  }

  private void compareAndSet(StoreRow expected, StoreRow next) {
    String store = reader.store();
    if (!IgniteFailures.await(
        () ->
            connection
                .view(MQ_STORE)
                .replaceAsync(null, expected.toTuple(store), next.toTuple(store)))) {
      throw StorageException.retriable(
          "the store's row is not as expected, because a request to Ignite timed out or another server has written it",
          "Check the load of Ignite's nodes and of this server.");
    }
    committed = next;
  }
}
