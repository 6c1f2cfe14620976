package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.PreparedBatch;
import org.jspecify.annotations.Nullable;

/**
 * H2 2.x, for development. An H2 commit only reaches memory, so each group commit is followed by an
 * H2 checkpoint, which writes the file and, for a durable write, also syncs the file.
 */
record H2Dialect() implements SqlDialect {

  @Override
  public String vendor() {
    return "h2";
  }

  /**
   * Corrects the column of topics in a database with {@code IGNORECASE}, whose unique key would
   * have no room for both {@code Pay} and {@code pay}.
   */
  void distinguishTopics(Handle handle) {
    String query =
        "select count(*) > 0 from information_schema.columns where table_schema = current_schema"
            + " and lower(table_name) = 'mq_queue' and lower(column_name) = 'topic'"
            + " and upper(data_type) = 'VARCHAR_IGNORECASE'";
    if (!handle.select(query).mapTo(boolean.class).one()) {
      return;
    }
    // H2 rebuilds the table from its definition, to which it would apply the setting again.
    boolean ignoresCase =
        handle.select("select cast('a' as varchar) = 'A'").mapTo(boolean.class).one();
    handle.execute("set ignorecase false");
    try {
      handle.execute("alter table mq_queue alter topic set data type varchar(255)");
    } finally {
      handle.execute("set ignorecase " + ignoresCase);
    }
  }

  @Override
  public String deleteRange(String table, String key, String column, int rows) {
    return "delete from %s where %s between :first and :last fetch first %s rows only"
        .formatted(table, column, rows);
  }

  @Override
  public int execute(Handle handle, BulkStatement bulkStatement, List<@Nullable Object[]> rows) {
    PreparedBatch batch = handle.prepareBatch(bulkStatement.byRow());
    rows.forEach(batch::add);
    return IntStream.of(batch.execute()).sum();
  }

  @Override
  public Optional<SessionLocks> locks() {
    return Optional.of(new SessionLocks.Embedded());
  }

  @Override
  public void ensureDurability(Handle handle, boolean durable) {
    handle.execute(durable ? "checkpoint sync" : "checkpoint");
  }

  /** Uses snapshot isolation, because H2's repeatable read shows newly inserted rows. */
  @Override
  public void beginSnapshot(Handle handle) {
    handle.begin();
    handle.execute("set session characteristics as transaction isolation level snapshot");
  }

  @Override
  public Set<Mishap> survives(Handle writer, boolean durable) throws SQLException {
    if (writer.getConnection().getMetaData().getURL().startsWith("jdbc:h2:mem:")) {
      return Set.of();
    }
    return durable ? Set.of(Mishap.SERVER_KILL, Mishap.POWER_CUT) : Set.of(Mishap.SERVER_KILL);
  }

  @Override
  public Optional<String> lossReason(Handle handle) {
    return Optional.empty();
  }
}
