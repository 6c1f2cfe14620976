package io.escrowmq.checkpoints;

import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.h2.jdbcx.JdbcDataSource;

/** The database of a consumer, in memory, with its inbox, its checkpoint and a ledger. */
final class ConsumerDatabase {
  private static final AtomicInteger NUMBERS = new AtomicInteger();

  final JdbcDataSource source = new JdbcDataSource();

  ConsumerDatabase() {
    source.setURL("jdbc:h2:mem:checkpoints" + NUMBERS.incrementAndGet() + ";DB_CLOSE_DELAY=-1");
    execute(TableSchema.DEFAULT.script(DatabaseVendor.H2, ApplicationTable.INBOX));
    execute(TableSchema.DEFAULT.script(DatabaseVendor.H2, ApplicationTable.INBOX_CHECKPOINT));
    execute("create table ledger (n identity, entry varchar(9))");
  }

  <T> T run(Sql.Mapper<Sql, T> work) {
    try (Connection connection = source.getConnection()) {
      return work.apply(Sql.on(connection));
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  void execute(String statements) {
    run(sql -> sql.connection().createStatement().execute(statements));
  }

  List<String> backUp() {
    return run(sql -> sql.texts("script"));
  }

  void restore(List<String> backup) {
    execute("drop all objects");
    execute(String.join("\n", backup));
  }

  String entries() {
    return run(sql -> String.join("", sql.texts("select entry from ledger order by n")));
  }
}
