package io.escrowmq.storage.jdbc.cost;

import io.escrowmq.storage.jdbc.PostgresServer;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;

/** A PostgreSQL that counts buffer accesses with {@code pg_stat_statements}. */
final class MeteredPostgres implements MeteredDatabase {
  private static final String COSTS =
      """
      select query, sum(calls), sum(shared_blks_hit + shared_blks_read) from public.pg_stat_statements
      where userid <> 'meter'::regrole group by query
      """;

  private final EmbeddedPostgres server;
  private final Handle meter;
  private int schemas;

  MeteredPostgres() throws IOException {
    server =
        EmbeddedPostgres.builder()
            .setPGStartupWait(Duration.ofMinutes(1))
            .setServerConfig("shared_preload_libraries", "pg_stat_statements")
            .setServerConfig("autovacuum", "off")
            .start();
    PostgresServer.execute(
        url("postgres"), "create extension pg_stat_statements; create role meter login superuser");
    meter = Jdbi.open(url("meter"));
  }

  private String url(String user) {
    return server.getJdbcUrl(user, "postgres") + "&connectTimeout=60&loginTimeout=60";
  }

  @Override
  public String vendor() {
    return "postgresql";
  }

  @Override
  public String newSchema() {
    // Every run has the same schema name, because some statements contain that name.
    if (schemas++ > 0) {
      execute("drop schema if exists cost, cost_0 cascade");
    }
    execute("create schema cost; set search_path to cost");
    return url("postgres") + "&currentSchema=cost";
  }

  @Override
  public void execute(String script) {
    try (Statement statement = meter.getConnection().createStatement()) {
      statement.execute(script);
    } catch (SQLException e) {
      throw new IllegalStateException("the test database refused " + script, e);
    }
  }

  /** Does not truncate, because the last page of a table in use is never empty. */
  @Override
  public void vacuumAndAnalyze() {
    String tables =
        "select string_agg(oid::regclass::text, ', ') from pg_class where relkind = 'r' and relnamespace = 'cost'::regnamespace";
    execute("vacuum (analyze, truncate false) " + meter.select(tables).mapTo(String.class).one());
  }

  @Override
  public Handle openSnapshot() {
    Handle snapshot = Jdbi.open(url("meter"));
    snapshot.execute("begin isolation level repeatable read; select 1");
    return snapshot;
  }

  @Override
  public Map<String, Cost> takeCosts() {
    Map<String, Cost> costs =
        meter
            .select(COSTS)
            .map((row, _) -> Map.entry(row.getString(1), new Cost(row.getLong(2), row.getLong(3))))
            .collectToMap(Map.Entry::getKey, Map.Entry::getValue);
    execute("select public.pg_stat_statements_reset()");
    return costs;
  }

  @Override
  public void close() throws IOException {
    try (server) {
      meter.close();
    }
  }
}
