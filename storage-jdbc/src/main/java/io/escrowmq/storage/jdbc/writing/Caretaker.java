package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.ToldReaders;
import io.escrowmq.storage.jdbc.buckets.Bucket;
import io.escrowmq.storage.jdbc.buckets.BucketSummary;
import io.escrowmq.storage.jdbc.buckets.Buckets;
import io.escrowmq.storage.jdbc.database.Readers;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs retention: first drops whole buckets, then deletes individual messages, then their remaining data. Buckets are examined on the caller's thread, so that the writer only has to drop them. Thread-safe.
 */
public final class Caretaker {

  private static final Logger LOG = LoggerFactory.getLogger(Caretaker.class);

  private static final String WHO =
      "select a.pid, coalesce(a.usename, ''), a.application_name, coalesce(a.state, ''),"
          + " a.xact_start from pg_locks l join pg_stat_activity a on a.pid = l.pid where l.granted"
          + " and l.locktype = 'relation' and l.relation in ('mq_message'::regclass,"
          + " 'mq_message_key'::regclass, ?::regclass, ?::regclass)"
          + " and a.application_name <> 'escrowmq-writer'"
          + " order by a.xact_start fetch first 1 rows only";

  private final Readers readers;
  private final JobQueue jobs;
  private final Buckets buckets;
  private final Retention retention;
  private final StoreCondition condition;
  private final RetentionClock clock;
  private final ToldReaders queueReaders = new ToldReaders();
  private @Nullable BucketSummary counted;
  private @Nullable Bucket complainedOf;

  public Caretaker(
      Readers readers,
      JobQueue jobs,
      Buckets buckets,
      Retention retention,
      StoreCondition condition,
      RetentionClock clock) {
    this.readers = readers;
    this.jobs = jobs;
    this.buckets = buckets;
    this.retention = retention;
    this.condition = condition;
    this.clock = clock;
    // Decisions that expired before a restart may still be in the database.
    Retention.Old _ = retention.old(clock);
  }

  public RetentionClock clock() {
    return clock;
  }

  public ToldReaders queueReaders() {
    return queueReaders;
  }

  /**
   * Deletes everything that has expired. Waits for a concurrent run to finish.
   */
  public synchronized void retain() {
    clock.look();
    Retention.Old old = retention.old(clock);
    boolean more = true;
    while (more) {
      more = dropOldest(old);
    }
    more = true;
    while (more) {
      more = jobs.run(session -> retention.messages(session, old));
    }
    jobs.run(session -> retention.leftovers(session, old));
    queueReaders.forgotten(retention.takeForgotten());
  }

  /**
   * Drops the oldest bucket if it has expired. Returns true if the next bucket should be examined.
   */
  private boolean dropOldest(Retention.Old old) {
    Counters counters = condition.counters();
    Optional<Bucket> oldest = buckets.oldestSealed(counters.lastPosition);
    if (oldest.isEmpty() || !buckets.changeable() || !mayGo(oldest.get(), counters, old)) {
      return false;
    }
    BucketSummary summary = count(oldest.get());
    Retention.Drop[] outcome = {new Retention.Drop.Stale()};
    jobs.run(session -> {
      outcome[0] = retention.drop(session, summary);
      return false;
    });
    if (outcome[0] instanceof Retention.Drop.Refused(SQLException reason)) {
      complain(summary.bucket(), reason);
      return false;
    }
    return true;
  }

  private boolean mayGo(Bucket bucket, Counters counters, Retention.Old old) {
    RetentionPolicy policy = buckets.limits().policy();
    Optional<Long> newestMs =
        readers.read(handle ->
            handle
                .select(
                    "select store_ms from %s order by position desc fetch first 1 rows only"
                        .formatted(bucket.messages()))
                .mapTo(long.class)
                .findFirst());
    return newestMs.isEmpty()
        || newestMs.get() < old.messagesMs()
        || (counters.visibleBytes > policy.maxBytes()
            && counters.visibleBytes - count(bucket).bytes() >= policy.maxBytes());
  }

  private BucketSummary count(Bucket bucket) {
    BucketSummary known = counted;
    long deletions = buckets.deletions();
    if (known == null || !known.bucket().equals(bucket) || known.deletions() != deletions) {
      known = BucketSummary.read(readers, bucket, deletions);
      counted = known;
    }
    return known;
  }

  /**
   * Logs once per bucket why it cannot be dropped.
   */
  private void complain(Bucket bucket, SQLException reason) {
    if (bucket.equals(complainedOf)) {
      return;
    }
    complainedOf = bucket;
    if (SqlFailure.of(reason) != SqlFailure.RETRY) {
      LOG.warn(
          "table {} is past the retention but cannot be dropped: {}. Remove what is in the way;"
              + " this is tried again at every run of the retention, and messages that wait too"
              + " long are deleted one by one",
          bucket.messages(),
          SqlFailure.firstLine(reason));
      return;
    }
    String who =
        readers
            .read(handle ->
                handle
                    .select(WHO, bucket.messages(), bucket.keys())
                    .map((row, _) ->
                        "session %s of user %s (%s, %s, in a transaction since %s)"
                            .formatted(
                                row.getString(1),
                                row.getString(2),
                                row.getString(3),
                                row.getString(4),
                                row.getString(5)))
                    .findFirst())
            .orElse("a session that has ended meanwhile");
    LOG.warn(
        "table {} is past the retention but cannot be dropped while it is in use by {}; this is"
            + " tried again at every run of the retention. End a session that stays in a"
            + " transaction: select pg_terminate_backend(pid)",
        bucket.messages(),
        who);
  }
}
