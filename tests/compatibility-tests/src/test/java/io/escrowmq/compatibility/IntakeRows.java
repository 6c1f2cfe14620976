package io.escrowmq.compatibility;

import io.escrowmq.server.process.ServerCommand;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;

/** Messages that applications leave in tables of their own database. */
final class IntakeRows {
  private static final long NEVER = 4_102_444_800_000L;

  private final Engine engine;
  private final String url;

  IntakeRows(Engine engine, String url) {
    this.engine = engine;
    // The user that a server uses if its settings name none.
    this.url = engine.isOnPostgres() ? url : url + ";USER=sa";
  }

  /** The tables and functions, as the server of this jar makes them. */
  void create(Path jar) throws SQLException {
    String vendor = engine.isOnPostgres() ? engine.title().replace("-shards", "") : "h2";
    run(
        ServerCommand.run(
            jar, "intake", "ddl", "--vendor", vendor, "--schema", Engine.INTAKE_SCHEMA));
  }

  void run(String script) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(script);
    }
  }

  /** Leaves a message, through the function where there is one. Its key belongs to shard 0. */
  void leave(String body) throws SQLException {
    String sql =
        engine == Engine.POSTGRESQL
            ? "select apps.escrowmq_send('enqueued', ?, message_keys => 'left', ordering_key =>"
                + " 'x')"
            : "insert into \"apps\".escrow_intake (topic, body, message_keys, ordering_key)"
                + " values ('enqueued', ?, 'left', 'x')";
    try (Connection connection = DriverManager.getConnection(url);
        PreparedStatement statement = connection.prepareStatement(sql)) {
      statement.setBytes(1, body.getBytes(StandardCharsets.UTF_8));
      statement.execute();
    }
  }

  /** Leaves one that can never be sent: its time is beyond what a server takes. */
  void leaveWrong() throws SQLException {
    run(
        "insert into \"apps\".escrow_intake (topic, body, deliver_at_ms) values ('enqueued', "
            + (engine.isOnPostgres() ? "'\\x00'" : "x'00'")
            + ", "
            + NEVER
            + ")");
  }

  /** How many were refused for good. */
  long rejected() throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        java.sql.ResultSet row =
            statement.executeQuery("select count(*) from \"apps\".escrow_intake_rejected")) {
      row.next();
      return row.getLong(1);
    }
  }
}
