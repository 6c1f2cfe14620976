package io.escrowmq.benchmarks;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Fills and observes the table of decisions of a store on PostgreSQL. */
final class AgedDecisions {
  /** The default of {@code storage.decision-retention}. */
  private static final long RETENTION_MS = Duration.ofDays(7).toMillis();

  /** The distance between rows of the previous period; a range of a BRIN index has 14,000 rows. */
  private static final int REUSE_DISTANCE = 5_000;

  /** Random inserts leave the leaves of a B-tree about 70 % full. */
  private static final int AGED_FILL_FACTOR = 70;

  private final JdbcTemplate sql;

  AgedDecisions(DataSource store) {
    sql = new JdbcTemplate(store);
  }

  /**
   * Inserts one retention period of decisions with random ids, of which the oldest expire next.
   * Every part of the table has also held a row of the previous period, as after the reuse of
   * vacuumed space. The server must be stopped, because the indexes are built after the load.
   */
  void fill(int rows) {
    String secondaryIndexes =
        " from pg_index where indrelid = 'mq_decision'::regclass and not indisprimary";
    List<String> definitions = texts("select pg_get_indexdef(indexrelid)" + secondaryIndexes);
    texts("select 'drop index ' || indexrelid::regclass" + secondaryIndexes).forEach(sql::execute);
    sql.execute("alter table mq_decision drop constraint mq_decision_pkey");
    long inserted = (long) rows + rows / (REUSE_DISTANCE - 1);
    long oldestMs = number("select max(store_ms) from mq_group") - RETENTION_MS;
    sql.update(
        """
        insert into mq_decision (hold_id, state, queue_offset, position, decided_ms)
        select encode(int8send(hashint8extended(n, 1)) || int8send(n), 'hex')::uuid, 1, n, n,
               ? + n * ? / ? - (n % ? = 0)::int * ?
          from (select generate_series(1, ?::bigint) as n) numbers
        """,
        oldestMs, RETENTION_MS, inserted, REUSE_DISTANCE, RETENTION_MS, inserted);
    buildIndex(
        "alter table mq_decision add primary key (hold_id) with (fillfactor = "
            + AGED_FILL_FACTOR
            + ")");
    sql.execute("alter index mq_decision_pkey reset (fillfactor)");
    definitions.forEach(this::buildIndex);
    sql.update("delete from mq_decision where decided_ms <= ?", oldestMs);
    sql.execute("vacuum analyze");
    sql.execute("checkpoint");
  }

  private void buildIndex(String statement) {
    sql.execute("set maintenance_work_mem = '1GB'; " + statement);
  }

  /** Returns the time of the oldest decision. Each retention pass advances this time. */
  long oldestMs() {
    return number("select min(decided_ms) from mq_decision");
  }

  /** Describes the contents of the store and the database's settings. Scans the tables. */
  String describe() {
    return texts(
            """
            select format('%s decisions in %s, %s held messages; PostgreSQL %s, shared_buffers %s, max_wal_size %s',
                          (select count(*) from mq_decision), pg_size_pretty(pg_total_relation_size('mq_decision')),
                          (select count(*) from mq_hold), current_setting('server_version'),
                          current_setting('shared_buffers'), current_setting('max_wal_size'))
            """)
        .getFirst();
  }

  private List<String> texts(String query) {
    return sql.query(query, (row, _) -> row.getString(1));
  }

  private long number(String query) {
    return Objects.requireNonNull(sql.queryForObject(query, Long.class));
  }
}
