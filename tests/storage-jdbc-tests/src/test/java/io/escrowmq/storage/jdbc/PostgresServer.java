package io.escrowmq.storage.jdbc;

import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.apache.commons.compress.compressors.xz.XZCompressorOutputStream;

/**
 * One PostgreSQL for all tests of a JVM, with a schema per store. It runs as root as well, because
 * the library that unpacks it starts it in a user name space then.
 */
public final class PostgresServer {

  /** URL parameters with a connection timeout that suits a busy machine. */
  private static final String SETTINGS =
      "?user=postgres&connectTimeout=60&loginTimeout=60&currentSchema=";

  private PostgresServer() {}

  /** The URL of the schema that belongs to this store; the schema is created if need be. */
  public static String urlFor(Path store) {
    String schema = schemaOf(store);
    execute(Running.URL, "create schema if not exists " + schema);
    return Running.URL + schema;
  }

  /**
   * Like {@link #urlFor}, with the tables already created by the DDL script. An engine that creates
   * the tables itself opens three more connections, and each costs a database process.
   */
  static synchronized String preparedUrlFor(Path store) {
    String schema = schemaOf(store);
    try (Statement statement = Running.ADMINISTRATOR.createStatement();
        ResultSet tables =
            statement.executeQuery("select to_regclass('" + schema + ".mq_schema') is not null")) {
      if (!tables.next() || !tables.getBoolean(1)) {
        statement.execute(
            "create schema if not exists "
                + schema
                + "; set search_path to "
                + schema
                + ";"
                + SchemaManager.script("postgresql"));
      }
    } catch (SQLException e) {
      throw new IllegalStateException("the test database refused the tables of " + schema, e);
    }
    return Running.URL + schema;
  }

  /** The name of the schema, or of the database, that belongs to this store. */
  static String schemaOf(Path store) {
    byte[] path = store.toAbsolutePath().toString().getBytes(StandardCharsets.UTF_8);
    return "s" + UUID.nameUUIDFromBytes(path).toString().replace("-", "");
  }

  /**
   * Like {@link #urlFor}, in a database that behaves like a distributed one: transactions are
   * serializable, and the role may not call advisory lock functions.
   */
  static synchronized String plainUrlFor(Path store) {
    String schema = schemaOf(store);
    try (Statement statement = Plain.OWNER.createStatement()) {
      statement.execute("create schema if not exists " + schema);
    } catch (SQLException e) {
      throw new IllegalStateException("the test database refused the schema " + schema, e);
    }
    return Plain.URL + schema;
  }

  /** Runs a statement as the database's administrator. */
  public static void execute(String url, String sql) {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException("the test database refused " + sql, e);
    }
  }

  private static Connection connect(String url) {
    try {
      return DriverManager.getConnection(url);
    } catch (SQLException e) {
      throw new IllegalStateException("the embedded PostgreSQL takes no connection", e);
    }
  }

  /** Made by the first use. */
  private static final class Plain {
    private static final String URL = make();
    private static final Connection OWNER = connect(URL);

    private static String make() {
      execute(Running.URL, "create role plain login");
      execute(Running.URL, "alter role plain set default_transaction_isolation = serializable");
      execute(Running.URL, "create database plain owner plain");
      String url = Running.URL.replace("/postgres?", "/plain?");
      execute(
          url,
          "do $$ declare f regprocedure; begin for f in select oid from pg_proc where proname like"
              + " '%advisory%' loop execute format('revoke execute on function %s from public', f);"
              + " end loop; end $$");
      return url.replace("user=postgres", "user=plain");
    }
  }

  /** Started by the first use. */
  private static final class Running {
    private static final String URL = start();
    private static final Connection ADMINISTRATOR = connect(URL);

    /** {@code MQ_POSTGRES_HOME} names an installation to use instead of the embedded version. */
    private static EmbeddedPostgres.Builder builder() {
      String home = System.getenv("MQ_POSTGRES_HOME");
      EmbeddedPostgres.Builder builder = EmbeddedPostgres.builder();
      return home == null ? builder : builder.setPgBinaryResolver((_, _) -> linkTo(home));
    }

    /** The library accepts programs only as an archive, so this one contains a link to them. */
    private static InputStream linkTo(String home) throws IOException {
      ByteArrayOutputStream archive = new ByteArrayOutputStream();
      try (var tar = new TarArchiveOutputStream(new XZCompressorOutputStream(archive))) {
        TarArchiveEntry link = new TarArchiveEntry("bin", TarConstants.LF_SYMLINK);
        link.setLinkName(Path.of(home, "bin").toRealPath().toString());
        link.setModTime(0);
        tar.putArchiveEntry(link);
        tar.closeArchiveEntry();
      }
      return new ByteArrayInputStream(archive.toByteArray());
    }

    private static String start() {
      try {
        EmbeddedPostgres server =
            builder()
                .setPGStartupWait(Duration.ofMinutes(1))
                .setServerConfig("fsync", "on")
                .setServerConfig("synchronous_commit", "on")
                .setServerConfig("max_connections", "200")
                .setServerConfig("max_prepared_transactions", "10")
                // Autovacuum would work on hundreds of short-lived schemas.
                .setServerConfig("autovacuum", "off")
                .start();
        return "jdbc:postgresql://localhost:" + server.getPort() + "/postgres" + SETTINGS;
      } catch (IOException e) {
        throw new UncheckedIOException("the embedded PostgreSQL does not start", e);
      }
    }
  }
}
