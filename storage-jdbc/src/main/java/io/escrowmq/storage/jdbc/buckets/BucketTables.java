package io.escrowmq.storage.jdbc.buckets;

import java.util.List;
import java.util.Locale;
import org.jdbi.v3.core.Handle;

/**
 * The statements that create and drop buckets. Buckets are partitions in PostgreSQL, where DDL is
 * transactional. The table {@code mq_bucket} lists the existing buckets.
 */
public record BucketTables(Handle handle) {

  /**
   * How long creating or dropping a bucket waits for a table lock, in milliseconds. The writer runs
   * these statements, so all sends wait as well.
   */
  private static final int LOCK_TIMEOUT_MS = 200;

  /**
   * Sets the lock timeout to two seconds more than {@code deadlock_timeout}, and at most ten
   * seconds. PostgreSQL cancels an autovacuum only after a session has waited for {@code
   * deadlock_timeout}.
   */
  private static final String SET_AUTOVACUUM_LOCK_TIMEOUT =
      "select set_config('lock_timeout', least(setting::bigint + 2000, 10000)::text, true) from pg_settings where name = 'deadlock_timeout'";

  private static final String DETACHED =
      "select relname from pg_class where relname ~ '^mq_expired_message_(key_)*b[0-9]+$' and relkind = 'r'"
          + " and relnamespace = (select relnamespace from pg_class where oid = 'mq_bucket'::regclass)";

  private static final String READ =
      "select bucket_no, first_position, end_position from mq_bucket order by bucket_no";

  /**
   * Checks that the role owns the partitioned tables and may create tables in the schema. Only the
   * owner of a table may attach partitions.
   */
  private static final String MAY_CHANGE =
      "select bool_and(pg_has_role(relowner, 'usage')) and has_schema_privilege(current_schema(),"
          + " 'create') from pg_class where oid in ('mq_message'::regclass,"
          + " 'mq_message_key'::regclass)";

  public List<JdbcBucket> read() {
    return handle
        .select(READ)
        .map((row, _) ->
            new JdbcBucket(
                row.getInt("bucket_no"),
                row.getLong("first_position"),
                row.getLong("end_position")))
        .list();
  }

  /** Whether this role may create and drop buckets. */
  public boolean mayChange() {
    return handle.select(MAY_CHANGE).mapTo(boolean.class).one();
  }

  /** Returns the size of a bucket's messages on disk, in bytes. */
  public long bytes(JdbcBucket bucket) {
    return handle
        .select("select pg_table_size(?::regclass)", bucket.messages())
        .mapTo(long.class)
        .one();
  }

  /**
   * Creates a bucket in the open transaction. Does not wait for readers, because each table is
   * created first and then attached.
   */
  public void create(JdbcBucket bucket) {
    setLockTimeout();
    create("mq_message", bucket.messages(), bucket);
    create("mq_message_key", bucket.keys(), bucket);
    handle.execute(
        "insert into mq_bucket values (?, ?, ?)", bucket.no(), bucket.first(), bucket.end());
  }

  private void create(String table, String part, JdbcBucket bucket) {
    handle.execute("create table %s (like %s including all)".formatted(part, table));
    handle.execute(
        String.format(
            Locale.ROOT,
            "alter table %s attach partition %s for values from (%d) to (%d)",
            table,
            part,
            bucket.first(),
            bucket.end()));
  }

  /**
   * Cancels and disables the autovacuum of an expired bucket, which would otherwise hold its table
   * lock for longer than {@link #detach} waits. May take seconds, but blocks neither reads nor
   * writes.
   */
  public void stopAutovacuum(JdbcBucket bucket) {
    for (String table : List.of(bucket.keys(), bucket.messages())) {
      handle.useTransaction(_ -> {
        handle.execute(SET_AUTOVACUUM_LOCK_TIMEOUT);
        handle.execute(
            "alter table %s set (autovacuum_enabled = false, toast.autovacuum_enabled = false)"
                .formatted(table));
      });
    }
  }

  /**
   * Removes a bucket from the store in the open transaction. Waits briefly for sessions that read
   * messages. The tables remain under other names, because deleting their files takes time in
   * proportion to their size.
   */
  public void detach(JdbcBucket bucket) {
    setLockTimeout();
    // Lock the tables in the same order as lookups by key do, to avoid a deadlock.
    handle.execute("lock table only mq_message_key, only mq_message in access exclusive mode");
    detach("mq_message_key", bucket.keys());
    detach("mq_message", bucket.messages());
    handle.execute("delete from mq_bucket where bucket_no = ?", bucket.no());
  }

  private void detach(String table, String part) {
    handle.execute("alter table %s detach partition %s".formatted(table, part));
    handle.execute(
        "alter table %s rename to %s".formatted(part, part.replace("mq_", "mq_expired_")));
  }

  /** Returns the tables that {@link #detach} has left. */
  public List<String> detached() {
    return handle.select(DETACHED).mapTo(String.class).list();
  }

  /** Empties the table first, because a view that depends on the table prevents the drop. */
  public void dropDetached(String table) {
    for (String command : List.of("truncate table ", "drop table ")) {
      handle.useTransaction(_ -> {
        setLockTimeout();
        handle.execute(command + table);
      });
    }
  }

  private void setLockTimeout() {
    handle.execute("set local lock_timeout = " + LOCK_TIMEOUT_MS);
  }
}
