package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.storage.jdbc.buckets.Buckets;
import io.escrowmq.storage.jdbc.database.CommitDurability;
import io.escrowmq.storage.jdbc.database.Dialect;
import io.escrowmq.storage.jdbc.database.SerializationFailures;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.rows.Heads;
import io.escrowmq.storage.jdbc.rows.QueueHead;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;

/**
 * The writer's connection, and the ownership of the store that comes with it. Each session has its own epoch. Every transaction adds a row to the {@link GroupLog}, which fails if another session has advanced the store. Used by the writer thread only.
 */
public final class WriterSession {

  private final Handle handle;
  private final Dialect dialect;
  private final Heads heads;
  private final Buckets buckets;
  private final GroupLog groups;
  private final Found found;
  private Counters counters;

  private WriterSession(
      Handle handle,
      Dialect dialect,
      Heads heads,
      Buckets buckets,
      Found found,
      Counters counters) {
    this.handle = handle;
    this.dialect = dialect;
    this.heads = heads;
    this.buckets = buckets;
    this.groups = groupLog(handle, dialect);
    this.found = found;
    this.counters = counters;
  }

  /**
   * The state of the store when the session was opened.
   */
  private record Found(
      GroupLog.Newest newest,
      Map<QueueId, Long> grown,
      Rotation rotation,
      CommitDurability durability) {}

  /**
   * The result of a batch.
   */
  public sealed interface Answer {
    /**
     * The batch was evaluated, and either applied or rejected.
     */
    record Receipt(WriteReceipt receipt) implements Answer {}

    /**
     * The batch was rejected by a precondition that throws an exception.
     */
    record Refusal(RuntimeException reason) implements Answer {}
  }

  /**
   * A group that is ready to commit.
   * @param overlay the group's changes
   * @param answers one result per job
   * @param changes false if there is nothing to commit
   * @param durable whether the commit must reach the disk
   */
  public record Prepared(
      Overlay overlay,
      List<Job.Write> group,
      List<Answer> answers,
      boolean changes,
      boolean durable) {}

  /**
   * Connects, takes ownership of the store unless another server has it, and reads the heads and counters.
   */
  public static WriterSession open(StoreClaim claim, OwnerCache cache) throws SQLException {
    return SerializationFailures.repeated(() -> open(claim, cache.heads(), cache.buckets()));
  }

  private static WriterSession open(StoreClaim claim, Heads heads, Buckets buckets)
      throws SQLException {
    Handle handle = claim.connections().open("writer");
    try {
      Dialect dialect = claim.connections().dialect();
      GroupLog groups = groupLog(handle, dialect);
      claim.begin(handle, groups);
      dialect.prepareWriter(handle);
      CommitDurability durability = CommitDurability.of(dialect, handle);
      // Auto-commit stays off, and transactions end on the connection. Handle.begin() and commit()
      // would switch auto-commit twice per group, which costs two round trips on MariaDB. Without
      // begin(), Handle.commit() and rollback() do nothing.
      handle.getConnection().setAutoCommit(false);
      GroupLog.Newest newest = groups.newest();
      claim.follow(handle, newest);
      Counters counters = newest.counters().copy();
      counters.lastGroup++;
      // From here on, no other session can commit a group that this session does not know of.
      groups.add(newest.nextEpoch(), counters);
      Rotation rotation = Rotation.begin(handle, dialect, buckets, counters.lastPosition);
      Map<QueueId, QueueHead> ends = QueueEnds.read(handle, buckets.all());
      claim.tries(newest.nextEpoch());
      handle.getConnection().commit();
      dialect.harden(handle, true);
      claim.succeeded();
      Found found = new Found(newest, publish(ends, heads), rotation, durability);
      return new WriterSession(handle, dialect, heads, buckets, found, counters);
    } catch (SQLException | RuntimeException e) {
      handle.close();
      throw e;
    }
  }

  private static GroupLog groupLog(Handle handle, Dialect dialect) {
    return new GroupLog(handle, dialect.locks().isEmpty());
  }

  /**
   * Returns the last group before this session, with the epoch of its writer.
   */
  public GroupLog.Newest previous() {
    return found.newest;
  }

  /**
   * Returns the durability of the database's commits.
   */
  public CommitDurability durability() {
    return found.durability;
  }

  public long epoch() {
    return found.newest.nextEpoch();
  }

  /**
   * Returns the queues that had more messages than was known, with their next offsets.
   */
  public Map<QueueId, Long> grown() {
    return found.grown;
  }

  /**
   * Returns the committed counters. The caller must not modify them.
   */
  public Counters counters() {
    return counters;
  }

  public Handle handle() {
    return handle;
  }

  public Dialect dialect() {
    return dialect;
  }

  /**
   * Creates the next bucket if it is due.
   */
  public void makeRoom(long nowNs) throws SQLException {
    found.rotation.makeRoom(this, nowNs);
  }

  /**
   * Executes the group in a transaction that is not committed yet.
   */
  public Prepared prepare(List<Job.Write> group, long clockMs, Decisions decisions)
      throws SQLException {
    Overlay overlay = new Overlay(counters.copy(), heads);
    boolean durable = group.stream().anyMatch(job -> job.batch().durable());
    if (!durable) {
      dialect.relax(handle);
    }
    found.rotation.turn(overlay.counters);
    new LookUps(handle, dialect, heads).fill(overlay, group);
    GroupWork work = new GroupWork(overlay, clockMs, decisions);
    List<Answer> answers = new ArrayList<>(group.size());
    boolean changes = false;
    for (Job.Write job : group) {
      try {
        WriteReceipt receipt = work.apply(job.batch());
        changes |= receipt.applied();
        if (receipt.applied() && job.batch().taken().isPresent()) {
          job.batch().taken().get().take(handle);
        }
        answers.add(new Answer.Receipt(receipt));
      } catch (io.escrowmq.spi.storage.StorageException.Fenced fenced) {
        answers.add(new Answer.Refusal(fenced));
      }
    }
    if (changes) {
      Flush flush = new Flush(handle, dialect, buckets);
      if (overlay.heads.values().stream().anyMatch(Overlay.Head::isTrimmed)) {
        // Deleting messages changes the counters, so they are written last.
        flush.write(overlay);
        write(overlay.counters);
      } else {
        // A writer that has lost the store finds out before it sends all the data.
        write(overlay.counters);
        flush.write(overlay);
      }
    }
    return new Prepared(overlay, group, answers, changes, durable);
  }

  public void commit(Prepared prepared) throws SQLException {
    commit();
    if (prepared.changes()) {
      dialect.harden(handle, prepared.durable());
      counters = prepared.overlay().counters;
      found.rotation.written(prepared.overlay());
      if (prepared.overlay().heads.values().stream().anyMatch(Overlay.Head::isTrimmed)) {
        buckets.deleted();
      }
    }
  }

  /**
   * Commits a maintenance job that changed the counters.
   */
  public void commit(Counters changed) throws SQLException {
    commit();
    dialect.harden(handle, true);
    counters = changed;
  }

  /**
   * Commits. A failure is retriable only if the transaction was certainly rolled back; otherwise the next session must determine the outcome.
   */
  private void commit() throws SQLException {
    try {
      handle.getConnection().commit();
    } catch (SQLException e) {
      if (SqlFailure.of(e) == SqlFailure.RETRY && !dialect.isUndone(e)) {
        throw new SQLNonTransientConnectionException(SqlFailure.firstLine(e), "08007", e);
      }
      throw e;
    }
  }

  /**
   * Writes the counters as the next group, if this session still owns the store.
   */
  public void write(Counters changed) throws SQLException {
    changed.lastGroup = counters.lastGroup + 1;
    groups.add(epoch(), changed);
  }

  /**
   * Whether this session must write heartbeat rows, because other servers take over the store when it adds no rows for a while.
   */
  public boolean showsLife() {
    return groups.guarded();
  }

  /**
   * Checks that the database responds, and writes a heartbeat row if other servers need one.
   */
  public void ask() throws SQLException {
    if (showsLife()) {
      mark(epoch());
      return;
    }
    handle.execute("select 1");
    handle.getConnection().rollback();
  }

  public void rollback() throws SQLException {
    handle.getConnection().rollback();
  }

  /**
   * Tells the next server that it need not wait for this one, if there is no lock that does so.
   */
  public void leave() throws SQLException {
    if (showsLife()) {
      mark(GroupLog.NOBODY);
    }
  }

  /** Commits a group that changes nothing. */
  private void mark(long epoch) throws SQLException {
    boolean _ =
        repeated(_ -> {
          Counters same = counters.copy();
          same.lastGroup++;
          groups.add(epoch, same);
          commit(same);
          return false;
        });
  }

  /**
   * Runs work that ends its own transaction, and retries it after each serialization failure.
   */
  public boolean repeated(Job.Work work) throws SQLException {
    return SerializationFailures.repeated(() -> {
      try {
        return work.run(this);
      } catch (SQLException | JdbiException e) {
        if (SqlFailure.of(e) == SqlFailure.RETRY) {
          rollback();
        }
        throw e;
      }
    });
  }

  /**
   * Closes the connection, which releases the store.
   */
  public void close() {
    handle.close();
  }

  /**
   * Publishes the heads, and returns the next offsets of the queues that had more messages than was known.
   */
  private static Map<QueueId, Long> publish(Map<QueueId, QueueHead> found, Heads heads) {
    Map<QueueId, Long> grown = new HashMap<>();
    found.forEach((queue, head) -> {
      if (head.next() > heads.bounds(queue).max()) {
        grown.put(queue, head.next());
      }
    });
    heads.publish(found);
    return grown;
  }
}
