package io.escrowmq.storage.ignite;

import io.escrowmq.database.store.history.RewindDetector;
import io.escrowmq.database.store.rows.QueueHead;
import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.PreparedGroup;
import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.database.store.writing.StoreHealthTracker;
import io.escrowmq.database.store.writing.WriterJob;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.rewind.RewindRows;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits groups through a session, and keeps the caches in step with the tables. Not thread-safe.
 */
final class GroupCommitter {

  private static final Logger LOG = LoggerFactory.getLogger(GroupCommitter.class);

  private final StoreSession session;
  private final StoreReader reader;
  private final StoreCaches caches;
  private final RewindDetector rewinds;
  private final Runnable leaseCheck;
  private final QueueRows queues;

  /** Creates a committer; {@code leaseCheck} throws if another server has the shard's lease. */
  GroupCommitter(
      StoreSession session,
      StoreReader reader,
      StoreCaches caches,
      RewindDetector rewinds,
      Runnable leaseCheck) {
    this.session = session;
    this.reader = reader;
    this.caches = caches;
    this.rewinds = rewinds;
    this.leaseCheck = leaseCheck;
    this.queues = new QueueRows(reader, caches.positions());
  }

  /** The state and the rows of one attempt to commit. */
  record Group(GroupOverlay overlay, RowChanges changes) {}

  /** Takes the store unless the check throws, and fills the caches. */
  void open(Consumer<StoreRow> check) {
    caches.heads().publish(claim(check));
    caches.holdCounts().load(reader, session.committed());
    rewinds.sessionStarted(session.committed().counters().mark());
  }

  Group begin() {
    return new Group(
        new GroupOverlay(session.committed().counters().copy(), caches.heads()),
        new RowChanges(reader.store()));
  }

  PreparedGroup evaluate(Group group, List<WriterJob.Write> batches, long clockMs, long maxBytes) {
    return new GroupRows(reader, caches, group.overlay, group.changes)
        .evaluate(batches, clockMs, maxBytes);
  }

  /**
   * Commits a group and publishes it to readers. After an exception, nothing was written unless the
   * session is in doubt.
   *
   * @param closing whether to give up the attempts to determine an unknown outcome
   */
  void commit(Group group, BooleanSupplier closing) {
    long headsPosition = queues.write(session.committed(), group.overlay, group.changes);
    try {
      session.commit(group.overlay.counters, headsPosition, group.changes);
    } catch (StorageException e) {
      resolve(closing);
      if (session.isInDoubt()
          || session.foreign().isPresent()
          || session.committed().counters().lastGroup != group.overlay.counters.lastGroup) {
        throw e;
      }
      LOG.info(
          "group {} was committed despite an error: {}",
          group.overlay.counters.lastGroup,
          e.getMessage());
    }
    queues.onCommitted(group.overlay, session.committed());
    caches.holdCounts().onCommitted(group.overlay);
    group.overlay.publish(caches.tail(), caches.dueTimes());
    rewinds.committed(group.overlay.counters.mark());
  }

  private void resolve(BooleanSupplier closing) {
    for (int attempt = 1; session.isInDoubt(); attempt++) {
      try {
        session.heartbeat();
      } catch (StorageException e) {
        if (session.foreign().isPresent() || closing.getAsBoolean()) {
          return;
        }
        if (Integer.bitCount(attempt) == 1) {
          LOG.warn("attempt {} to complete the last commit failed: {}", attempt, e.getMessage());
        }
        IgniteFailures.backOff(attempt);
      }
    }
  }

  /** Stops the store because of a foreign row, which shows either a takeover or lost commits. */
  void stop(StoreRow foreign, StoreHealthTracker health) {
    caches.tail().clear();
    if (!rewinds.isRewound(foreign.counters().mark())) {
      health.replaced("another server has taken the store over");
      return;
    }
    try {
      var _ =
          claim(found -> {
            if (!found.isSameTransaction(foreign)) {
              throw new StorageException.Fenced("another server has opened the store");
            }
          });
      session.release();
      health.rewound(true);
    } catch (StorageException e) {
      LOG.warn("the loss of commits cannot be recorded in the store: {}", e.getMessage());
      health.rewound(false);
    }
  }

  /** Takes the store, records any loss of acknowledged commits, and returns the queues. */
  private Map<QueueId, QueueHead> claim(Consumer<StoreRow> check) {
    return IgniteFailures.retry(
        IgniteConnection.START_TIMEOUT,
        () -> {
          session.claim(check.andThen(_ -> leaseCheck.run()));
          Map<QueueId, QueueHead> heads = queues.load(session.committed());
          rewinds.detect(session.committed().counters().mark(), heads).ifPresent(this::record);
          return heads;
        });
  }

  private void record(RewindDetector.Detection detection) {
    Group group = begin();
    StoreCounters counters = group.overlay.counters;
    counters.storeMs = detection.rewind().atMs();
    counters.lastPosition = detection.position();
    counters.lastVersion = detection.version();
    for (Mutation.Put put : RewindRows.encode(detection.rewind())) {
      IgniteTables.write(
          group.changes, put.table(), new TableRow(put.key(), put.value(), ++counters.lastVersion));
    }
    long headsPosition = queues.write(session.committed(), group.overlay, group.changes);
    session.commit(counters, headsPosition, group.changes);
    queues.onCommitted(group.overlay, session.committed());
  }
}
