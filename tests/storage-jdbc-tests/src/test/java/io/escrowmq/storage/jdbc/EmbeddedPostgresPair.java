package io.escrowmq.storage.jdbc;

import static io.escrowmq.storage.jdbc.PostgresServer.execute;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.stream.Stream;
import org.jdbi.v3.core.Jdbi;

/** A primary and its standby from the embedded PostgreSQL, for a single switchover. */
final class EmbeddedPostgresPair implements AutoCloseable {

  private final EmbeddedPostgres first;
  private final EmbeddedPostgres second;

  EmbeddedPostgresPair(Path directory) throws IOException {
    Path original = directory.resolve("first");
    Path copy = directory.resolve("second");
    start(original).close();
    try (Stream<Path> files = Files.walk(original)) {
      for (Path file : files.toList()) {
        Files.copy(
            file, copy.resolve(original.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
    first = start(original);
    Files.createFile(copy.resolve("standby.signal"));
    Files.writeString(
        copy.resolve("postgresql.auto.conf"),
        "primary_conninfo = 'host=localhost user=postgres port=" + first.getPort() + "'\n");
    second = start(copy);
  }

  private static EmbeddedPostgres start(Path data) throws IOException {
    return EmbeddedPostgres.builder()
        .setPGStartupWait(Duration.ofMinutes(1))
        .setDataDirectory(data)
        .setCleanDataDirectory(false)
        .start();
  }

  String url() {
    return "jdbc:postgresql://localhost:%s,localhost:%s/postgres?user=postgres&targetServerType=primary"
        .formatted(first.getPort(), second.getPort());
  }

  /**
   * Promotes the standby. The former primary is read-only, keeps its sessions, and stays behind.
   */
  void switchOver() {
    execute(
        first.getJdbcUrl("postgres", "postgres"),
        "alter system set default_transaction_read_only = on");
    assertThat(query(first, "select pg_reload_conf()")).isEqualTo("t");
    awaitTrue(first, "current_setting('transaction_read_only') = 'on'");
    awaitTrue(
        second,
        "pg_last_wal_receive_lsn() >= '" + query(first, "select pg_current_wal_flush_lsn()") + "'");
    assertThat(query(second, "select pg_promote()")).isEqualTo("t");
  }

  private static void awaitTrue(EmbeddedPostgres server, String condition) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> "t".equals(query(server, "select " + condition)));
  }

  private static String query(EmbeddedPostgres server, String sql) {
    return Jdbi.create(server.getPostgresDatabase())
        .withHandle(handle -> handle.select(sql).mapTo(String.class).one());
  }

  @Override
  public void close() throws IOException {
    try (first) {
      second.close();
    }
  }
}
