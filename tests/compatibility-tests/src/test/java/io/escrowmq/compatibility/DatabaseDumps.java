package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.ReplicatedPostgres;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes and reads the SQL dumps of the stores on databases. */
final class DatabaseDumps {
  private DatabaseDumps() {}

  static Path postgresPrograms() throws IOException {
    return ReplicatedPostgres.programs()
        .orElseThrow(() -> new IOException("PostgreSQL is missing: apt-get install postgresql"));
  }

  /** Without the lines that only {@code psql} understands. */
  static String read(Path folder) throws IOException {
    try (Stream<String> lines = Files.lines(folder.resolve("dump.sql"))) {
      return lines.filter(line -> !line.startsWith("\\")).collect(Collectors.joining("\n"));
    }
  }

  /** The whole database as statements that any connection can execute. */
  static void dumpPostgres(String url, Path file) throws IOException, InterruptedException {
    String libpq = url.substring("jdbc:".length()).replaceAll("&currentSchema=.*", "");
    String program = postgresPrograms().resolve("pg_dump").toString();
    runInto(file, program, "--inserts", "--no-owner", "--no-privileges", "--dbname", libpq);
  }

  /** Dumps the database with the cluster tables, and the database of the only shard. */
  static void dumpMariaDb(String url, Path file) throws IOException, InterruptedException {
    int port = URI.create(url.substring("jdbc:".length())).getPort();
    runInto(
        file,
        "mariadb-dump",
        "--no-defaults",
        "--host=127.0.0.1",
        "--port=" + port,
        "--user=root",
        "--hex-blob",
        "--skip-comments",
        "--databases",
        "mq",
        "mq_0");
  }

  private static void runInto(Path file, String... command)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .redirectOutput(file.toFile())
            .start();
    assertThat(process.waitFor()).as("exit status of %s", command[0]).isZero();
  }

  static void run(String url, String script) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(script);
    }
  }
}
