package io.escrowmq.storage.check;

import io.escrowmq.commandline.ExitCode;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The right of one check to a schema: it made the table {@code mq_check} there while there was
 * nothing else. Only one can make a table, on every database and without locks. The table's row
 * counts up while the check lives, so others can tell it from one that was killed.
 */
final class Claim implements AutoCloseable {

  static final String TABLE = "mq_check";

  private static final Logger LOG = LoggerFactory.getLogger(Claim.class);
  private static final long BEAT_MS = 500;

  /** A check that has not counted for so long is gone. */
  private static final long SILENCE_NS = TimeUnit.SECONDS.toNanos(5);

  private final CheckedSchema schema;
  private final String holder;
  private final Database beats;
  private final ScheduledExecutorService heart =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("check-claim").factory());

  private record Row(String holder, long beat) {}

  private Claim(CheckedSchema schema) {
    this.schema = schema;
    this.beats = schema.database().another();
    this.holder =
        "process %s, since %s"
            .formatted(ProcessHandle.current().pid(), Instant.ofEpochMilli(beats.time().nowMs()));
  }

  /**
   * Takes a schema that is empty.
   *
   * @throws CheckFailure if it is not; it is then as it was
   */
  static Claim take(CheckedSchema schema) {
    requireEmpty(schema, schema.everything());
    try {
      schema
          .database()
          .create(
              TABLE,
              "id integer not null primary key, holder varchar(200) not null, beat bigint not null");
    } catch (CheckFailure e) {
      // Another check may have been faster.
      requireEmpty(schema, schema.tables());
      throw e;
    }
    Claim claim = new Claim(schema);
    try {
      // So may a server.
      SortedSet<String> others = schema.tables();
      others.remove(TABLE);
      requireEmpty(schema, others);
      claim.begin();
    } catch (CheckFailure e) {
      claim.release();
      throw e;
    }
    return claim;
  }

  /**
   * Takes the schema of a check that was killed. Takes some seconds.
   *
   * @throws CheckFailure if that check lives
   */
  static Claim inherit(CheckedSchema schema) {
    Optional<Row> seen = read(schema);
    TimeSource time = schema.database().time();
    for (long began = time.nanos(); time.nanos() - began < SILENCE_NS; ) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(BEAT_MS));
      Optional<Row> now = read(schema);
      if (!now.equals(seen)) {
        throw new CheckFailure(
            ExitCode.CONFLICT,
            "a check is running in " + schema + named(now),
            "It removes its tables itself when it ends, or when you stop it with Ctrl-C.");
      }
    }
    Claim claim = new Claim(schema);
    claim.begin();
    return claim;
  }

  static void requireEmpty(CheckedSchema schema, SortedSet<String> found) {
    if (found.contains(TABLE) && isClaim(schema)) {
      throw new CheckFailure(
          ExitCode.CONFLICT,
          schema + " is taken by another check" + named(read(schema)),
          "Wait until it has ended. If it was killed, run this command once with --clean.");
    }
    if (!found.isEmpty()) {
      throw new CheckFailure(
          ExitCode.CONFLICT,
          schema + " is not empty: it has " + CheckedSchema.some(found),
          "Nothing was changed. Create an empty one for the check, and name it in --url.");
    }
  }

  /** False if the table of this name is somebody else's. */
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
    var _ = heart.scheduleWithFixedDelay(this::beat, BEAT_MS, BEAT_MS, TimeUnit.MILLISECONDS);
  }

  private void beat() {
    try {
      int _ =
          beats.run(
              "write " + TABLE,
              handle ->
                  handle.execute(
                      "update " + TABLE + " set beat = beat + 1 where holder = ?", holder));
    } catch (CheckFailure e) {
      LOG.warn("others may take this check for killed: {}", e.getMessage());
    }
  }

  /**
   * Comes before anything is deleted.
   *
   * @throws CheckFailure if this check was silent for so long that somebody took it for killed
   */
  void require() {
    if (!read(schema).map(Row::holder).equals(Optional.of(holder))) {
      throw new CheckFailure(
          ExitCode.CONFLICT,
          "another check has taken " + schema + " from this one",
          "Use --clean only after a check was killed.");
    }
  }

  /** Gives the schema up; the last thing that a check does to it. */
  void release() {
    close();
    schema.database().execute("drop table if exists " + TABLE);
  }

  /** Only stops counting: the table says that something is left to be removed. */
  @Override
  public void close() {
    heart.shutdown();
    beats.close();
  }
}
