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
 * The writer's connection, and the ownership of the store that comes with it. Each session has an
 * epoch of its own; every transaction adds a row to the {@link GroupLog}, which fails if the store
 * went on without this session. Used by the writer thread only.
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

  /** The store as a new session finds it. */
  private record Found(
      GroupLog.Newest newest,
      Map<QueueId, Long> grown,
      Rotation rotation,
      CommitDurability durability) {}

  /** What a batch was answered. */
  public sealed interface Answer {
    /** It was judged, and applied or rejected. */
    record Receipt(WriteReceipt receipt) implements Answer {}

    /** It was refused by a precondition that fails loudly. */
    record Refusal(RuntimeException reason) implements Answer {}
  }

  /**
   * A group up to its commit.
   *
   * @param overlay what it changes
   * @param answers one per job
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
   * Connects, takes the store over unless another server has it, and reads its heads and counters.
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
      // From here on nobody else can commit a group that this session does not know of.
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

  /** The last group before this session, and who wrote it. */
  public GroupLog.Newest previous() {
    return found.newest;
  }

  /** What the database keeps of its commits. */
  public CommitDurability durability() {
    return found.durability;
  }

  public long epoch() {
    return found.newest.nextEpoch();
  }

  /** The queues that had more messages than was known, with their next offsets. */
  public Map<QueueId, Long> grown() {
    return found.grown;
  }

  /** As committed; the caller must not change it. */
  public Counters counters() {
    return counters;
  }

  public Handle handle() {
    return handle;
  }

  public Dialect dialect() {
    return dialect;
  }

  /** Makes room for what comes after the next groups, if it is time for that. */
  public void makeRoom(long nowNs) throws SQLException {
    found.rotation.makeRoom(this, nowNs);
  }

  /** Does the group's work in a transaction that is still to be committed. */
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
        // What is deleted changes the counters.
        flush.write(overlay);
        write(overlay.counters);
      } else {
        // Whoever has lost the store finds out before it sends everything.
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

  /** Commits a chore that changed the counters. */
  public void commit(Counters changed) throws SQLException {
    commit();
    dialect.harden(handle, true);
    counters = changed;
  }

  /** "Again" only of what is certainly undone; of the rest, the next session has to find out. */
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

  /** Writes the counters as the next group, if the store is still this session's. */
  public void write(Counters changed) throws SQLException {
    changed.lastGroup = counters.lastGroup + 1;
    groups.add(epoch(), changed);
  }

  /** True if other servers take the store when this session adds no rows for a while. */
  public boolean showsLife() {
    return groups.guarded();
  }

  /** Finds out whether the database answers, and shows other servers that this one does. */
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

  /** Tells the next server, if no lock does, that it need not wait for this one. */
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

  /** Does work that ends its transaction itself, and again after each serialization failure. */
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

  /** Gives the connection and with it the store back. */
  public void close() {
    handle.close();
  }

  /** Publishes the heads; the next offsets of queues that had more messages than was known. */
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
