package io.escrowmq.storage.jdbc.database;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jdbi.v3.core.Handle;
import org.jspecify.annotations.Nullable;

/**
 * The state of the indexes that differ from PostgreSQL's released script, which cannot change. That
 * script has two BRIN indexes. Their ranges never shrink, so they match every page once the table's
 * space has been reused; B-trees replace them. Servers of every release work with both kinds, so
 * the schema's version stays the same.
 *
 * @param statements the remaining changes, in order; none blocks writes for more than a moment
 * @param conversion the last of those statements, if they belong to {@link PostgresRowIndex}, which
 *     earlier releases cannot use
 * @param unindexed the tables whose expired rows cannot be found through a B-tree yet
 */
public record PostgresIndexes(
    List<String> statements, List<String> conversion, Set<String> unindexed) {
  static final PostgresIndexes CURRENT = new PostgresIndexes(List.of(), List.of(), Set.of());

  private static final String DECISIONS = "mq_decision";

  /** Lists the tables that need a B-tree. A bucket's inherited index has a generated name. */
  private static final String TABLES =
      """
      select name, (select indisvalid from pg_index where indexrelid = to_regclass(name || '_expiry')),
        exists (select from pg_index join pg_inherits on inhrelid = indexrelid
          where indrelid = to_regclass(name) and inhparent = to_regclass('mq_message_key_expiry'))
      from (select 'mq_decision' as name union all select 'mq_message_key_b' || bucket_no from mq_bucket) t
      """;

  private static final String SCHEMA =
      "select relnamespace::regnamespace::text from pg_class where oid = 'mq_decision'::regclass";

  /** A table with the state of its B-tree; {@code valid} is null if none has the expected name. */
  private record IndexedTable(String name, @Nullable Boolean valid, boolean attached) {}

  /** Returns the statements after which earlier releases still work. */
  List<String> compatibleStatements() {
    return statements.subList(0, statements.size() - conversion.size());
  }

  /** Returns the released script with the current indexes. */
  static String replaceIn(String script) {
    return script.replaceAll(
            "create index \\w+ on (\\w+) using brin", "create index $1_expiry on $1")
        + PostgresRowIndex.FOR_EMPTY_TABLES.replace("; ", ";\n")
        + ";\n";
  }

  /** Replaces the indexes of tables that have just been created, which waits for no snapshot. */
  static void replaceOnEmptyTables(Handle handle) {
    handle.useTransaction(_ -> {
      // Dropping comes first, because its lock excludes a server that starts concurrently.
      handle.execute("drop index if exists mq_message_key_position, mq_decision_age");
      handle.execute("create index if not exists mq_decision_expiry on mq_decision (decided_ms)");
      handle.execute(
          "create index if not exists mq_message_key_expiry on mq_message_key (position)");
      handle.execute(PostgresRowIndex.FOR_EMPTY_TABLES);
    });
  }

  /** Reads the state from the catalog, so that any server can continue an interrupted change. */
  static PostgresIndexes read(Handle handle) {
    String schema = handle.select(SCHEMA).mapTo(String.class).one();
    List<String> statements = new ArrayList<>();
    Set<String> unindexed = new HashSet<>();
    // A partitioned index cannot be built concurrently. It is declared first, so that new buckets
    // inherit it, and the indexes of the existing buckets are then attached.
    if (!exists(handle, "mq_message_key_expiry")) {
      statements.add(
          withLockTimeout(
              "create index if not exists mq_message_key_expiry on only "
                  + schema
                  + ".mq_message_key (position)"));
    }
    for (IndexedTable table : tables(handle)) {
      if (!table.attached() && !Boolean.TRUE.equals(table.valid())) {
        unindexed.add(table.name());
        statements.addAll(build(schema, table));
      }
      if (!table.attached() && !table.name().equals(DECISIONS)) {
        statements.add(
            withLockTimeout(
                "alter index %1$s.mq_message_key_expiry attach partition %1$s.%2$s_expiry"
                    .formatted(schema, table.name())));
      }
    }
    if (exists(handle, "mq_decision_age")) {
      statements.add("drop index concurrently if exists " + schema + ".mq_decision_age");
    }
    if (exists(handle, "mq_message_key_position")) {
      statements.add(
          withLockTimeout("drop index if exists " + schema + ".mq_message_key_position"));
    }
    List<String> conversion = PostgresRowIndex.statements(handle, schema);
    statements.addAll(conversion);
    return new PostgresIndexes(List.copyOf(statements), conversion, Set.copyOf(unindexed));
  }

  private static List<IndexedTable> tables(Handle handle) {
    return handle
        .select(TABLES)
        .map((row, _) ->
            new IndexedTable(row.getString(1), row.getObject(2, Boolean.class), row.getBoolean(3)))
        .list();
  }

  /** A concurrent build that has failed leaves an invalid index, which is dropped first. */
  private static List<String> build(String schema, IndexedTable table) {
    String column = table.name().equals(DECISIONS) ? "decided_ms" : "position";
    String create =
        "create index concurrently if not exists %2$s_expiry on %1$s.%2$s (%3$s)"
            .formatted(schema, table.name(), column);
    return table.valid() == null
        ? List.of(create)
        : List.of(
            "drop index concurrently if exists %s.%s_expiry".formatted(schema, table.name()),
            create);
  }

  /** Limits the wait for a lock, because the writer queues behind the waiting statement. */
  static String withLockTimeout(String statement) {
    return "begin; set local lock_timeout = 200; " + statement + "; commit";
  }

  private static boolean exists(Handle handle, String index) {
    return handle.select("select to_regclass(?) is not null", index).mapTo(boolean.class).one();
  }
}
