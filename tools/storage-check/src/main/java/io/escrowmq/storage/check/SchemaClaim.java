package io.escrowmq.storage.check;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The exclusive claim of one run of the storage check to a schema. The check creates the table
 * {@code mq_check} while the schema is otherwise empty; that acts as a lock on every database,
 * because only one client can succeed in creating the table. A heartbeat increments a counter in
 * the table, so that another run can tell a running check from a killed one.
 */
final class SchemaClaim implements AutoCloseable {

  static final String TABLE = "mq_check";

  private static final Logger LOG = LoggerFactory.getLogger(SchemaClaim.class);
  private static final long HEARTBEAT_INTERVAL_MS = 500;

  /** A check without a heartbeat for this long counts as dead. */
  private static final long HEARTBEAT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

  private final CheckedSchema schema;
  private final String holder;
  private final CheckSqlSession beats;
  private final ScheduledExecutorService heartbeatTimer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("check-claim").factory());

  private record Row(String holder, long beat) {}

  private SchemaClaim(CheckedSchema schema) {
    this.schema = schema;
    this.beats = schema.database().another();
    this.holder =
        "process %s, since %s"
            .formatted(ProcessHandle.current().pid(), Instant.ofEpochMilli(beats.time().nowMs()));
  }

  /**
   * Claims an empty schema.
   *
   * @throws CliException if the schema is not empty, in which case it is left unchanged
   */
  static SchemaClaim take(CheckedSchema schema) {
    requireEmpty(schema, schema.everything());
    try {
      schema
          .database()
          .create(
              TABLE,
              "id integer not null primary key, holder varchar(200) not null, beat bigint not null");
    } catch (CliException e) {
      // Another check may have created the table first.
      requireEmpty(schema, schema.tables());
      throw e;
    }
    SchemaClaim claim = new SchemaClaim(schema);
    try {
      // Checks again, because a server may have created its tables in the meantime.
      SortedSet<String> others = schema.tables();
      others.remove(TABLE);
      requireEmpty(schema, others);
      claim.begin();
    } catch (CliException e) {
      claim.release();
      throw e;
    }
    return claim;
  }

  /**
   * Takes over the schema of a killed check, which takes a few seconds.
   *
   * @throws CliException if that check is still running
   */
  static SchemaClaim inherit(CheckedSchema schema) {
    Optional<Row> seen = read(schema);
    TimeSource time = schema.database().time();
    for (long began = time.nanos(); time.nanos() - began < HEARTBEAT_TIMEOUT_NS; ) {
      time.sleep(Duration.ofMillis(HEARTBEAT_INTERVAL_MS));
      Optional<Row> now = read(schema);
      if (!now.equals(seen)) {
        throw new CliException(
            ExitCode.CONFLICT,
            "a check is running in " + schema + named(now),
            "It removes its tables itself when it ends, or when you stop it with Ctrl-C.");
      }
    }
    SchemaClaim claim = new SchemaClaim(schema);
    claim.begin();
    return claim;
  }

  static void requireEmpty(CheckedSchema schema, SortedSet<String> found) {
    if (found.contains(TABLE) && isClaim(schema)) {
      throw new CliException(
          ExitCode.CONFLICT,
          schema + " is taken by another check" + named(read(schema)),
          "Wait until it has ended. If it was killed, run this command once with --clean.");
    }
    if (!found.isEmpty()) {
      throw new CliException(
          ExitCode.CONFLICT,
          schema + " is not empty: it has " + CheckedSchema.abbreviated(found),
          "Nothing was changed. Create an empty schema (on MySQL and MariaDB, an empty database) for"
              + " the check, and name it in --url.");
    }
  }

  /**
   * Whether the existing table {@code mq_check} has the columns of a claim, and is not an unrelated
   * table of the same name.
   */
  static boolean isClaim(CheckedSchema schema) {
    String query =
        "select count(*) = 2 from information_schema.columns where table_schema = ? and table_name = ? and column_name in ('holder', 'beat')";
    return schema
        .database()
        .run(
            "look at " + TABLE,
            handle -> handle.select(query, schema.name(), TABLE).mapTo(boolean.class).one());
  }

  private static String named(Optional<Row> row) {
    return row.map(found -> " (" + found.holder() + ")").orElse("");
  }

  private static Optional<Row> read(CheckedSchema schema) {
    return schema
        .database()
        .run(
            "read " + TABLE,
            handle ->
                handle
                    .select("select holder, beat from " + TABLE)
                    .map((row, _) -> new Row(row.getString(1), row.getLong(2)))
                    .findFirst());
  }

  private void begin() {
    int _ =
        schema
            .database()
            .inTransaction(
                "write " + TABLE,
                handle -> {
                  handle.execute("delete from " + TABLE);
                  return handle.execute("insert into " + TABLE + " values (1, ?, 0)", holder);
                });
    var _ =
        heartbeatTimer.scheduleWithFixedDelay(
            this::beat, HEARTBEAT_INTERVAL_MS, HEARTBEAT_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  private void beat() {
    try {
      int _ =
          beats.run(
              "write " + TABLE,
              handle ->
                  handle.execute(
                      "update " + TABLE + " set beat = beat + 1 where holder = ?", holder));
    } catch (CliException e) {
      LOG.warn(
          "the heartbeat failed, so other checks may assume that this one was killed: {}",
          e.getMessage());
    }
  }

  /**
   * Verifies the claim. Must be called before anything is deleted.
   *
   * @throws CliException if this check missed its heartbeats for so long that another check took
   *     over the schema
   */
  void require() {
    if (!read(schema).map(Row::holder).equals(Optional.of(holder))) {
      throw new CliException(
          ExitCode.CONFLICT,
          "another check has taken " + schema + " from this one",
          "Use --clean only after a check was killed.");
    }
  }

  /**
   * Stops the heartbeat and drops the table {@code mq_check}. The check must not change the schema
   * afterwards.
   */
  void release() {
    close();
    schema.database().execute("drop table if exists " + TABLE);
  }

  /**
   * Stops the heartbeat, but keeps the table {@code mq_check}. Unless {@link #release} has dropped
   * it, the table tells {@code --clean} that the schema's contents come from a check.
   */
  @Override
  public void close() {
    heartbeatTimer.shutdown();
    beats.close();
  }
}
