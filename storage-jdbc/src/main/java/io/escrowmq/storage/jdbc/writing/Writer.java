package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.SerializationFailures;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.writing.WriterSession.Prepared;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single thread that modifies the store. All jobs that are pending at the start of an iteration form one transaction. If the database rejects a group, its batches are retried individually, so that one bad batch does not fail the others. While the database is unavailable, the writer fails jobs immediately and keeps reconnecting.
 */
public final class Writer implements Runnable {

  private static final Logger LOG = LoggerFactory.getLogger(Writer.class);
  private static final int MOST_ATTEMPTS = 5;
  private static final long IDLE_MS = 1_000;
  private static final long RECONNECT_MS = 250;

  private final StoreClaim claim;
  private final OwnerCache cache;
  private final JobQueue jobs;
  private final Receipts receipts;
  private final StoreCondition condition;
  private final Watchdog watchdog;
  private final TimeSource time;
  private @Nullable WriterSession session;

  /**
   * The last logged reason for a rejected batch.
   */
  private String complaint = "";

  /**
   * The newest group at the writer's last check, and the time since which it has been the newest.
   */
  private long newestGroup;

  private long newestSinceNs;

  public Writer(
      StoreClaim claim,
      WriterSession session,
      OwnerCache cache,
      JobQueue jobs,
      Receipts receipts,
      World world) {
    this.claim = claim;
    this.session = session;
    this.cache = cache;
    this.jobs = jobs;
    this.receipts = receipts;
    this.condition = world.condition();
    this.watchdog = world.watchdog();
    this.time = world.time();
  }

  /**
   * The writer's dependencies: the store's health, the watchdog and the clock.
   */
  public record World(StoreCondition condition, Watchdog watchdog, TimeSource time) {}

  @Override
  public void run() {
    while (!jobs.isDrained()) {
      // Reconnects before taking jobs, so that the watchdog can still remove the jobs that wait in
      // the meantime.
      reconnect();
      List<Job> group = jobs.take(session == null ? RECONNECT_MS : IDLE_MS);
      watchdog.begins(group);
      try {
        work(group);
        showLife();
      } catch (RuntimeException e) {
        LOG.error("the writer hit an unexpected error; the group is rejected", e);
        lose(e);
        group.forEach(job -> job.fail(e));
      } finally {
        watchdog.ends();
      }
    }
    WriterSession last = session;
    if (last != null) {
      try {
        last.leave();
      } catch (SQLException | JdbiException e) {
        LOG.info(
            "the next server will wait a few seconds for the store: {}", SqlFailure.firstLine(e));
      }
      close(last);
    }
  }

  /**
   * Writes a heartbeat row if necessary. A writer that is busy with batches that change nothing must do so like an idle one.
   */
  private void showLife() {
    WriterSession open = session;
    if (open == null || !open.showsLife()) {
      return;
    }
    long nowNs = time.nanos();
    if (open.counters().lastGroup != newestGroup) {
      newestGroup = open.counters().lastGroup;
      newestSinceNs = nowNs;
    } else if (nowNs - newestSinceNs >= TimeUnit.MILLISECONDS.toNanos(IDLE_MS)) {
      ask();
    }
  }

  private void work(List<Job> group) {
    if (group.isEmpty()) {
      ask();
      return;
    }
    if (group.getFirst() instanceof Job.Chore chore) {
      chore(chore);
      return;
    }
    write(group.stream().map(Job.Write.class::cast).toList(), 1);
  }

  /**
   * Checks that the database is reachable when there is nothing to write.
   */
  private void ask() {
    WriterSession open = session;
    if (open != null) {
      try {
        open.ask();
      } catch (SQLException | JdbiException e) {
        if (condition.isDown()) {
          lose(e);
        } else {
          // The database itself may be available, so new writes wait for the next connection.
          LOG.info("the connection to the database has ended: {}", SqlFailure.firstLine(e));
          leave();
        }
      }
    }
  }

  private void write(List<Job.Write> all, int attempt) {
    // The caller of a batch that timed out no longer waits, and writing the batch now would only
    // create a duplicate.
    List<Job.Write> group = all.stream().filter(job -> !job.isAnswered()).toList();
    WriterSession open = session;
    if (group.isEmpty()) {
      return;
    }
    if (open == null) {
      fail(group, SqlFailure.notWritten(condition.reason()));
      return;
    }
    Prepared prepared;
    try {
      open.makeRoom(time.nanos());
      prepared = open.prepare(group, time.nowMs(), cache.decisions());
    } catch (SQLException | JdbiException e) {
      recover(group, SqlFailure.unwrap(e), attempt);
      return;
    }
    try {
      open.commit(prepared);
    } catch (SQLException | JdbiException e) {
      if (SqlFailure.of(e) == SqlFailure.RETRY) {
        recover(group, SqlFailure.unwrap(e), attempt);
      } else {
        findOut(prepared, open, SqlFailure.unwrap(e), attempt);
      }
      return;
    }
    finish(prepared);
  }

  /**
   * Finishes a committed group: makes it visible to readers, and then completes the callers' receipts.
   */
  private void finish(Prepared prepared) {
    Overlay committed = prepared.overlay();
    if (prepared.changes()) {
      cache.tail().keep(committed);
      committed.ids.values().forEach(this::lowerFloor);
      cache.heads().publish(committed.headsAfter());
    }
    condition.written(committed.counters);
    receipts.give(prepared);
  }

  private void lowerFloor(Overlay.IdState id) {
    HeldRow held = id.held;
    if (held != null) {
      cache.floors().lower(held.entry().kind(), held.entry().wakeAtMs());
    }
  }

  /**
   * Handles a group that was not committed: retries it, splits it, or fails it.
   */
  private void recover(List<Job.Write> group, SQLException failure, int attempt) {
    SqlFailure kind = SqlFailure.of(failure);
    if (kind != SqlFailure.LOST) {
      rollBack();
    }
    switch (kind) {
      case RETRY -> {
        if (attempt < MOST_ATTEMPTS || SerializationFailures.again(failure, attempt)) {
          write(group, attempt + 1);
        } else {
          fail(group, SqlFailure.notWritten(SqlFailure.firstLine(failure)));
        }
      }
      case LOST -> {
        lose(failure);
        if (attempt < MOST_ATTEMPTS && reconnect()) {
          write(group, attempt + 1);
        } else {
          fail(group, SqlFailure.notWritten(condition.reason()));
        }
      }
      case FULL -> {
        condition.full(SqlFailure.firstLine(failure));
        fail(
            group,
            new StorageException.Full(
                "the database has no room: " + SqlFailure.firstLine(failure), failure));
      }
      case UNABLE, REFUSED -> split(group, failure);
    }
  }

  private void split(List<Job.Write> group, SQLException failure) {
    if (group.size() > 1) {
      group.forEach(job -> write(List.of(job), 1));
      return;
    }
    String why = SqlFailure.firstLine(failure);
    if (!why.equals(complaint)) {
      complaint = why;
      LOG.warn("the database refused a batch, and perhaps more for the same reason: {}", why);
    }
    fail(
        group,
        SqlFailure.of(failure) == SqlFailure.UNABLE
            ? SqlFailure.notWritten(why)
            : new IllegalArgumentException("the database refused the batch: " + why, failure));
  }

  /**
   * Determines from the number of the last group whether a commit succeeded whose connection was lost.
   */
  private void findOut(Prepared prepared, WriterSession lost, SQLException failure, int attempt) {
    long group = prepared.overlay().counters.lastGroup;
    lose(failure);
    long begunNs = time.nanos();
    long patienceNs =
        TimeUnit.MILLISECONDS.toNanos(claim.connections().options().inDoubtTimeoutMs());
    while (!reconnect() && time.nanos() - begunNs < patienceNs) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RECONNECT_MS));
    }
    WriterSession found = session;
    if (found == null || found.previous().epoch() != lost.epoch()) {
      fail(
          prepared.group(),
          SqlFailure.unavailable("the outcome of a commit is not known", failure));
    } else if (!prepared.changes() || found.previous().counters().lastGroup == group) {
      LOG.info("group {} was committed although its connection was lost", group);
      finish(prepared);
    } else if (attempt < MOST_ATTEMPTS) {
      LOG.info("group {} was not committed and is written again", group);
      write(prepared.group(), attempt + 1);
    } else {
      fail(prepared.group(), SqlFailure.notWritten(SqlFailure.firstLine(failure)));
    }
  }

  private void chore(Job.Chore chore) {
    WriterSession open = session;
    if (open == null) {
      chore.fail(SqlFailure.notWritten(condition.reason()));
      return;
    }
    try {
      boolean more = open.repeated(chore.work());
      condition.written(open.counters());
      chore.done().complete(more);
    } catch (SQLException | JdbiException e) {
      if (SqlFailure.of(e) == SqlFailure.LOST) {
        lose(e);
      } else {
        rollBack();
      }
      chore.fail(SqlFailure.unavailable("maintenance of the store failed", e));
    }
  }

  /**
   * Reconnects if necessary. Returns true if there is a session.
   */
  private boolean reconnect() {
    if (session != null) {
      return true;
    }
    try {
      WriterSession opened = WriterSession.open(claim, cache);
      session = opened;
      condition.up(opened.durability());
      receipts.tell(opened.grown());
      return true;
    } catch (SQLException | JdbiException e) {
      condition.down(e);
      return false;
    }
  }

  private void lose(Exception reason) {
    condition.down(reason);
    leave();
  }

  private void leave() {
    WriterSession lost = session;
    session = null;
    cache.tail().clear();
    cache.floors().reset();
    if (lost != null) {
      close(lost);
    }
  }

  private void rollBack() {
    WriterSession open = session;
    if (open == null) {
      return;
    }
    try {
      open.rollback();
    } catch (SQLException e) {
      lose(e);
    }
  }

  private static void close(WriterSession session) {
    try {
      session.close();
    } catch (JdbiException e) {
      LOG.debug("closing a connection failed, which is normal for a broken connection", e);
    }
  }

  private void fail(List<Job.Write> group, RuntimeException reason) {
    receipts.refuse(group, reason);
  }
}
