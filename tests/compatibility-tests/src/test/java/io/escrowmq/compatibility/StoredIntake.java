package io.escrowmq.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/**
 * The intake that each store of version 1 has beside it, with a moved, a waiting and a rejected
 * row.
 */
record StoredIntake(Engine engine, String url) {
  private static final String SCHEMA = "apps";

  static StoredIntake of(Engine engine, Path data, String database) {
    return new StoredIntake(
        engine,
        engine.isOnPostgres()
            ? database.replaceFirst("currentSchema=\\w+", "currentSchema=" + SCHEMA)
            : "jdbc:h2:file:" + data.resolve("applications") + ";USER=sa");
  }

  boolean exists() throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        ResultSet schemas = connection.getMetaData().getSchemas(null, SCHEMA)) {
      return schemas.next();
    }
  }

  /** Runs the upgrade step as an operator does. */
  void convert(ServerProcess server) throws Exception {
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-jar",
            ServerProcess.jar().toString(),
            "cli",
            "table",
            "convert-intake",
            "--url=" + url,
            "--schema=" + SCHEMA,
            "--server=" + server.http());
    command.environment().putAll(Map.of("MQ_USER", Engine.USER, "MQ_SECRET", Engine.SECRET));
    Process process = command.redirectErrorStream(true).start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .contains("Waiting rows: 1, rejected rows: 1, rows that were already messages: 0");
    assertThat(process.waitFor()).isZero();
  }

  /** Returns the settings with which a server relays the converted intake. */
  List<String> relaySettings() {
    return List.of(
        "--escrowmq.outbox.bank.url=" + url + (engine.isOnPostgres() ? "" : ";SCHEMA=\"apps\""),
        "--escrowmq.outbox.bank.send-as=" + Engine.USER);
  }
}
