package io.escrowmq.storage.jdbc.intake;

import io.escrowmq.database.store.rows.JsonProperties;
import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.IntakeScope;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import io.escrowmq.tables.internal.TableOwner;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Pattern;
import org.jdbi.v3.core.Handle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and removes the rows of an intake (outbox) table, on pooled connections. */
public final class IntakeRows {

  private static final Logger LOG = LoggerFactory.getLogger(IntakeRows.class);

  /** The version of the tables that this server works with. */
  public static final int VERSION = 1;

  private static final String COLUMNS =
      "id, topic, body, message_keys, tags, properties, ordering_key, deliver_at_ms,"
          + " enqueued_at_ms";

  /**
   * The columns that are read. If a row exceeds a size limit ({@code defect} is not empty), its
   * variable-length values are read as null, because they might not fit into memory.
   */
  private static final String READABLE =
      "id, left(topic, 128) as topic, case when defect = '' then body end as body,"
          + " case when defect = '' then message_keys end as message_keys,"
          + " case when defect = '' then tags end as tags,"
          + " case when defect = '' then properties end as properties,"
          + " case when defect = '' then ordering_key end as ordering_key,"
          + " deliver_at_ms, enqueued_at_ms, defect";

  /** Combines an id and a time into one number, as in a message's unique key. */
  private static final long ID_RANGE = 1 << 20;

  private static final long TIME_RANGE = 1L << 42;

  private static final Pattern LOCAL_DATABASE =
      Pattern.compile("jdbc:h2:(?!tcp|ssl).*|[^?]*//(localhost|127\\.0\\.0\\.1)[:/].*");

  private final ReaderPool readerPool;
  private final IntakeScope scope;
  private final String owner;
  private final TimeSource time;
  private final IntakeLowWatermark lowWatermark;
  private volatile @Nullable String prefix;
  private volatile List<String> advice = List.of();

  /** The generation of the connections from which the watermark was derived. */
  private long watermarkGeneration;

  private long source;

  /**
   * Creates the reader of a table.
   *
   * @param owner the name under which this store claims the table, which operators and other stores
   *     see; if empty, the name is derived from the connections' schema
   */
  public IntakeRows(ReaderPool readerPool, IntakeScope scope, String owner, TimeSource time) {
    this.readerPool = readerPool;
    this.scope = scope;
    this.owner = owner;
    this.time = time;
    this.lowWatermark = new IntakeLowWatermark(time.nanos());
  }

  public IntakeScope scope() {
    return scope;
  }

  private SqlDialect dialect() {
    return readerPool.connectionFactory().dialect();
  }

  /**
   * Returns the schema-qualified name of the table {@code escrow_intake} with the given suffix,
   * such as {@code _rejected}.
   */
  public String table(String suffix) {
    String known = prefix;
    if (known == null) {
      known = readerPool.read(this::findPrefix);
      prefix = known;
    }
    return known + "escrow_intake" + suffix;
  }

  /**
   * Checks the intake tables' version and privileges, claims the tables for this store, and returns
   * the column {@code source} of their state table.
   */
  public long check() {
    // Resets the watermark, because another database server may have replaced the previous one.
    lowWatermark.reset();
    try {
      State found = state();
      if (found.version != VERSION) {
        throw StorageException.fatal(
            "the intake tables have version "
                + found.version
                + ", but this server supports version "
                + VERSION,
            "Start a server that supports that version, or drop the tables while they are"
                + " empty and create them again: "
                + ddl());
      }
      readerPool
          .read(handle -> dialect().intake().missingPrivileges(handle, this::table))
          .ifPresent(missing -> {
            throw StorageException.fatal(
                "the server's role may not use the intake: " + missing,
                "Have an administrator grant the privileges listed at the end of this"
                    + " script: "
                    + ddl());
          });
      claim(found.store);
      advise();
      source = found.source;
      return found.source;
    } catch (StorageException.Unavailable e) {
      throw explained(e);
    }
  }

  /**
   * Logs the dialect's recommendations for the administrator, unless they are unchanged since the
   * last call.
   */
  private void advise() {
    List<String> found = readerPool.read(handle -> dialect().intake().advice(handle, this::table));
    if (!found.equals(advice)) {
      advice = found;
      found.forEach(sentence -> LOG.warn("{}: {}", table(""), sentence));
    }
  }

  private record State(int version, long source, String store) {}

  private State state() {
    // The first lookup of a table's name needs a pooled connection, which may be the only one.
    String state = table("_state");
    return readerPool
        .read(handle ->
            handle
                .select("select version, source, store from " + state)
                .map((row, _) -> new State(row.getInt(1), row.getLong(2), row.getString(3)))
                .findFirst())
        .orElseThrow(() ->
            StorageException.fatal(
                state + " is empty, as after a copy of the schema without data",
                "Have an administrator run this script again: " + ddl()));
  }

  /**
   * Returns the mark, which is a negative part in the table of movers. Servers may write that
   * table, and earlier releases ignore the row.
   */
  OptionalInt mark() {
    State found = state();
    if (found.source != source || !found.store.equals(owner)) {
      throw StorageException.retriable(
          "the owner or source of " + table("") + " has changed",
          "The server checks the table again.");
    }
    if (!dialect().intake().supportsNotifications()) {
      return OptionalInt.empty();
    }
    String query =
        "select -1 - coalesce(min(part), -1) from " + table("_mover") + " where part < 0";
    return OptionalInt.of(readerPool.read(handle -> handle.select(query).mapTo(int.class).one()));
  }

  boolean advanceMark(int from, int to) {
    String movers = table("_mover");
    return update("update " + movers + " set part = ? where part = ?", -1 - to, -1 - from) == 1
        || update(
                "insert into "
                    + movers
                    + " (part, asleep) select ?, false where not exists (select 1 from "
                    + movers
                    + " where part < 0)",
                -1 - to)
            == 1;
  }

  /** Returns the name under which a store in this schema claims an intake. */
  public static String ownerIn(@Nullable String schema) {
    return "the store in schema " + schema + " of this database";
  }

  private void claim(String store) {
    String self =
        owner.isEmpty()
            ? readerPool.read(handle -> ownerIn(handle.getConnection().getSchema()))
            : owner;
    if (store.equals(self)) {
      return;
    }
    TableOwner.Verdict verdict = TableOwner.parse(self).judge(TableOwner.parse(store));
    // Containers of different environments have equal host names and directories, and an intake has
    // no heartbeat that would reveal a running owner.
    boolean replaced =
        verdict == TableOwner.Verdict.REPLACED
            && (TableOwner.parse(store).isDisposable()
                || LOCAL_DATABASE
                    .matcher(readerPool.read(it -> it.getConnection().getMetaData().getURL()))
                    .matches());
    if (verdict != TableOwner.Verdict.OWN && !replaced) {
      throw StorageException.fatal(
          "the rows of " + table("") + " are moved by another store: " + store,
          "Correct the intake's URL. To move the table to this cluster, stop the other servers, and run './mq table move intake --url JDBC_URL'.");
    }
    if (update(
            "update " + table("_state") + " set store = ? where store in (?, ?)", self, self, store)
        == 0) {
      throw StorageException.retriable(
          "another store has just claimed " + table(""), "The server checks the table again.");
    }
  }

  public List<IntakeRow> read(int maxRows, long maxBytes) {
    long generation = readerPool.connectionFactory().primary().generation();
    if (generation != watermarkGeneration) {
      watermarkGeneration = generation;
      lowWatermark.reset();
    }
    if (lowWatermark.beginPoll(time.nanos())) {
      readerPool
          .read(handle -> dialect().intake().writers(handle, table("")))
          .ifPresent(lowWatermark::onWriters);
    }
    List<IntakeRow> found = readExcept(Set.of(), maxRows, maxBytes);
    lowWatermark.endPoll(found);
    return found;
  }

  /** Reads a page, and leaves the watermark below the skipped rows. */
  List<IntakeRow> readExcept(Set<String> topics, int maxRows, long maxBytes) {
    String page =
        "select "
            + READABLE
            + " from (select *, sum(octet_length(body)) over (order by id) as bytes from (select *, "
            + dialect().intake().defect()
            + " as defect from "
            + table("")
            + where()
            + " and topic <> ?".repeat(topics.size())
            + " order by id limit ?) sized) counted where bytes - octet_length(body) < ? order by id";
    List<Object> values = new ArrayList<>(List.of(lowWatermark.number()));
    values.addAll(topics);
    values.add(maxRows);
    values.add(maxBytes);
    return readerPool.read(
        handle -> handle.select(page, values.toArray()).map((row, _) -> row(row)).list());
  }

  /**
   * Returns the {@code where} clause that selects the rows that this shard relays. The clause's
   * parameter is the low watermark of the row ids.
   */
  private String where() {
    return " where id > ?" + (scope.parts() == 1 ? "" : " and " + dialect().intake().inPart(scope));
  }

  /** Deletes rows in a separate transaction. */
  public void remove(MovedRows moved) {
    Long[] ids = moved.ids().toArray(Long[]::new);
    String delete = "delete from " + table("") + " where enqueued_at_ms <= ? and <oneOf>";
    int _ =
        readerPool.write(handle ->
            dialect()
                .bindOneOf(
                    handle.createUpdate(delete).bind(0, moved.newestMs()),
                    1,
                    "id",
                    ColumnType.LONG,
                    ids)
                .execute());
  }

  void removeExactly(List<Long> ids, List<Long> enqueuedAtMs) {
    Long[] keys = new Long[ids.size()];
    Arrays.setAll(keys, i -> enqueuedAtMs.get(i) % TIME_RANGE * ID_RANGE + ids.get(i) % ID_RANGE);
    String delete =
        "delete from %s where id = any(?) and mod(enqueued_at_ms, %s) * %s + mod(id, %s) = any(?)"
            .formatted(table(""), TIME_RANGE, ID_RANGE, ID_RANGE);
    int _ =
        readerPool.write(handle ->
            handle
                .createUpdate(delete)
                .bind(0, ColumnType.LONG.array(ids.toArray(Long[]::new)))
                .bind(1, ColumnType.LONG.array(keys))
                .execute());
  }

  /** Moves a row to the table of rejected rows, under a negative id if its own was used before. */
  public void reject(IntakeRow row, String reason) {
    String copy =
        "insert into "
            + table("_rejected")
            + " ("
            + COLUMNS
            + ", rejected_at_ms, reason) select "
            + "case when exists (select 1 from %1$s r where r.id = escrow_intake.id) then (select least(min(r.id), 0) - 1 from %1$s r) else id end"
                .formatted(table("_rejected"))
            + COLUMNS.substring("id".length())
            + ", ?, ? from "
            + table("")
            + " where id = ? and enqueued_at_ms = ?";
    Boolean _ =
        readerPool.write(pooled ->
            pooled.inTransaction(handle -> {
              boolean both =
                  handle.execute(copy, time.nowMs(), reason, row.id(), row.enqueuedAtMs()) == 1
                      && handle.execute("delete from " + table("") + " where id = ?", row.id())
                          == 1;
              if (!both) {
                handle.rollback();
              }
              return both;
            }));
  }

  public IntakeFigures figures() {
    int maxCounted = IntakeFigures.MAX_COUNTED;
    String part = where();
    String figures =
        "select (select count(*) from (select 1 as one from "
            + table("")
            + part
            + " limit ?) w), (select count(*) from (select 1 as one from "
            + table("_rejected")
            + " limit ?) r), (select min(enqueued_at_ms) from (select enqueued_at_ms from "
            + table("")
            + part
            + " order by id limit 1) o)";
    return readerPool
        .read(handle ->
            handle
                .select(
                    figures, lowWatermark.number(), maxCounted, maxCounted, lowWatermark.number())
                .map((row, _) -> {
                  long oldest = row.getLong(3);
                  long ageMs = row.wasNull() ? 0 : Math.max(0, time.nowMs() - oldest);
                  return new IntakeFigures(row.getLong(1), ageMs, row.getLong(2));
                })
                .findFirst())
        .orElse(IntakeFigures.NONE);
  }

  /** Executes an update in a separate transaction, and returns the number of changed rows. */
  int update(String change, Object... values) {
    return readerPool.write(handle -> handle.execute(change, values));
  }

  private String findPrefix(Handle handle) throws SQLException {
    String schema =
        scope.schema().isEmpty() ? readerPool.connectionFactory().schema(handle) : scope.schema();
    return schema == null || schema.isEmpty()
        ? ""
        : readerPool.connectionFactory().quoted(schema) + ".";
  }

  private static IntakeRow row(ResultSet row) throws SQLException {
    Map<String, String> properties = new LinkedHashMap<>();
    String defect = row.getString("defect");
    try {
      String json = row.getString("properties");
      if (json != null) {
        properties.putAll(JsonProperties.read(json));
      }
    } catch (IllegalArgumentException e) {
      defect = String.valueOf(e.getMessage());
    }
    put(properties, MessageProperties.KEYS, row.getString("message_keys"));
    put(properties, MessageProperties.TAGS, row.getString("tags"));
    String key = row.getString("ordering_key");
    byte[] body = row.getBytes("body");
    return new IntakeRow(
        row.getLong("id"),
        row.getString("topic"),
        key == null ? "" : key,
        row.getLong("deliver_at_ms"),
        row.getLong("enqueued_at_ms"),
        properties,
        body == null ? ByteBuffer.allocate(0) : ByteBuffer.wrap(body),
        defect);
  }

  private static void put(Map<String, String> properties, String name, @Nullable String value) {
    if (value != null && !value.isEmpty()) {
      properties.put(name, value);
    }
  }

  /**
   * Explains failures that an administrator must fix, where the database responds but rejects the
   * login, lacks a privilege or lacks the tables.
   */
  private StorageException explained(StorageException.Unavailable failure) {
    if (failure.getCause() instanceof SQLException sql && sql.getSQLState() != null) {
      String state = sql.getSQLState();
      if (state.startsWith("28")) {
        return StorageException.fatal(
            "the database of the intake rejected the server's login: " + SqlFailure.firstLine(sql),
            "Correct the username and password of the intake's settings, or create the role.");
      }
      if (state.equals("42501")) {
        return StorageException.fatal(
            "the server's role may not read the intake: " + SqlFailure.firstLine(sql),
            "Have an administrator grant the privileges listed at the end of this script: "
                + ddl());
      }
      if (state.startsWith("42") || state.startsWith("3F") || state.equals("90079")) {
        return StorageException.fatal(
            "there is no intake: " + SqlFailure.firstLine(sql),
            "Have an administrator run the script that "
                + ddl()
                + " prints, or correct the intake's schema.");
      }
    }
    return failure;
  }

  private String ddl() {
    String schema = scope.schema().isEmpty() ? "..." : scope.schema();
    return "./mq ddl intake --vendor " + dialect().vendor() + " --schema " + schema;
  }
}
