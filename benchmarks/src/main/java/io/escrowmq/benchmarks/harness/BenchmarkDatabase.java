package io.escrowmq.benchmarks.harness;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.dev.postgres.DevPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.function.UnaryOperator;

/** A temporary database server that syncs each commit. */
public final class BenchmarkDatabase implements AutoCloseable {

  /** Enough for 16 sending threads, 8 listener threads and a relay. */
  private static final int POOL_SIZE = 26;

  /** Enough for the pools of all rungs of the transfer's ladder. */
  private static final String MAX_CONNECTIONS = "400";

  private final boolean postgres;
  private final UnaryOperator<String> urlOfSchema;
  private final Runnable stop;

  private BenchmarkDatabase(boolean postgres, UnaryOperator<String> urlOfSchema, Runnable stop) {
    this.postgres = postgres;
    this.urlOfSchema = urlOfSchema;
    this.stop = stop;
  }

  public static BenchmarkDatabase postgres() {
    return postgres(Map.of("max_connections", MAX_CONNECTIONS));
  }

  public static BenchmarkDatabase postgres(Map<String, String> settings) {
    DevPostgres server = DevPostgres.start(settings);
    return new BenchmarkDatabase(true, server::url, server::close);
  }

  public static BenchmarkDatabase mySql() {
    DevMySql server =
        DevMySql.start(
            "--max-connections=" + MAX_CONNECTIONS,
            "--innodb-buffer-pool-size=1G",
            "--innodb-redo-log-capacity=1G");
    return new BenchmarkDatabase(
        false,
        schema -> {
          server.execute("create database if not exists " + schema);
          return server.adminUrl(schema);
        },
        server::close);
  }

  public boolean isPostgres() {
    return postgres;
  }

  /** Returns the URL of a schema, which is created if it does not exist. */
  public String url(String schema) {
    return urlOfSchema.apply(schema);
  }

  public HikariDataSource newPool(String schema) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url(schema));
    pool.setMaximumPoolSize(POOL_SIZE);
    return pool;
  }

  /** Returns the server's main process. */
  public ProcessHandle process() throws SQLException, IOException {
    String query =
        postgres
            ? "select current_setting('data_directory') || '/postmaster.pid'"
            : "select concat(@@datadir, 'pid')";
    try (Connection connection = DriverManager.getConnection(url("public"));
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      row.next();
      Path pidFile = Path.of(row.getString(1));
      return ProcessHandle.of(Long.parseLong(Files.readAllLines(pidFile).getFirst())).orElseThrow();
    }
  }

  @Override
  public void close() {
    stop.run();
  }
}
