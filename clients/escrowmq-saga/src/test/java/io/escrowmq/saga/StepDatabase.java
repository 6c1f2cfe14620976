package io.escrowmq.saga;

import io.escrowmq.inbox.Fence;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.UUID;
import org.h2.jdbcx.JdbcDataSource;

/** A database with one account of 1,000 cents, and the commands of one step of one saga. */
final class StepDatabase implements AutoCloseable, LocalTransactions {
  static final String ID = "1".repeat(32);

  String place = "before-pivot";
  String command = "100";
  int attempt = 1;

  /** Whether the commands carry the step's answer, as a recheck does. */
  boolean answered;

  /** Further members of the commands, each after a comma. */
  String members = "";

  int openTransactions;

  final JdbcDataSource source = new JdbcDataSource();
  private final Connection reader;

  StepDatabase() throws SQLException {
    source.setURL("jdbc:h2:mem:" + UUID.randomUUID());
    reader = source.getConnection();
    sql(Fence.ddl("H2") + "create table account as select 1000 cents");
  }

  static String add(StepCall call, long cents) throws SQLException {
    try (Statement statement = call.connection().createStatement()) {
      statement.execute("update account set cents = cents + " + cents);
    }
    return "booked";
  }

  /** Returns a step without an undo that debits the amount in its command. */
  static Step<Long, String> debit() {
    return Step.of("debit", Long.class, String.class, (cents, call) -> add(call, -cents));
  }

  JsonMembers command(String action) {
    return JsonMembers.of(
        """
        {"saga":"transfer","key":"t-1","step":"debit","id":"%s","action":"%s","place":"%s",\
        "token":"secret-%2$s","attempt":%s,"command":%s%s}\
        """
            .formatted(
                ID,
                action,
                place,
                attempt,
                command,
                members + (answered ? ",\"answer\":\"booked\"" : "")));
  }

  /** Delivers a command to an instance with this version of the step, and returns its reply. */
  String deliver(Step<?, ?> step, String action) throws Exception {
    return deliver(step, action, Optional.of(this));
  }

  String deliver(Step<?, ?> step, String action, Optional<LocalTransactions> database)
      throws Exception {
    return new StepParticipant(step, database, Jackson.PAYLOADS)
        .answer(new StepAttempt(command(action), "broker-a"))
        .members()
        .replace('"', '\'');
  }

  @Override
  public <T> T run(Work<T> work) throws Exception {
    openTransactions++;
    try {
      return LocalTransactions.of(source).run(work);
    } finally {
      openTransactions--;
    }
  }

  long cents() throws SQLException {
    return Long.parseLong(query("select cents from account"));
  }

  String query(String sql) throws SQLException {
    try (Statement statement = reader.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      row.next();
      return row.getString(1);
    }
  }

  void sql(String sql) throws SQLException {
    try (Statement statement = reader.createStatement()) {
      statement.execute(sql);
    }
  }

  @Override
  public void close() throws SQLException {
    reader.close();
  }
}
