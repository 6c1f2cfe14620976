package io.escrowmq.storage.jdbc.cost;

import io.escrowmq.storage.jdbc.PostgresServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;

/** A MySQL or MariaDB that counts examined rows with {@code performance_schema}. */
final class MeteredMySql implements MeteredDatabase {
  /** Condition pushdown is off, because the rows that it skips do not count as examined. */
  static final List<String> OPTIONS =
      List.of(
          "--performance-schema=ON",
          "--performance-schema-consumer-events-statements-current=ON",
          "--optimizer-switch=index_condition_pushdown=off",
          "--innodb-stats-auto-recalc=OFF",
          "--innodb-flush-log-at-trx-commit=2",
          "--skip-log-bin");

  private static final String DIGESTS = "performance_schema.events_statements_summary_by_digest";

  private final String vendor;
  private final String url;
  private final Runnable stop;
  private final Handle meter;

  /** Takes the administrator's URL of the database {@code cost}. */
  MeteredMySql(String vendor, String url, Runnable stop) {
    this.vendor = vendor;
    this.url = url;
    this.stop = stop;
    this.meter = Jdbi.open(url);
    meter.execute("use mysql");
  }

  @Override
  public String vendor() {
    return vendor;
  }

  @Override
  public String newSchema() {
    execute("drop database if exists cost_0; drop database cost; create database cost");
    // The summary by digest omits the statements that the server has prepared.
    return url + "&useServerPrepStmts=false&useBulkStmts=false";
  }

  @Override
  public void execute(String script) {
    PostgresServer.execute(url + "&allowMultiQueries=true", script);
  }

  @Override
  public void vacuumAndAnalyze() {
    String tables =
        "select group_concat(table_name) from information_schema.tables where table_schema = 'cost' and table_type = 'BASE TABLE'";
    execute("analyze table " + meter.select(tables).mapTo(String.class).one());
  }

  @Override
  public Handle openSnapshot() {
    Handle snapshot = Jdbi.open(url);
    snapshot.execute("start transaction with consistent snapshot");
    return snapshot;
  }

  @Override
  public Map<String, Cost> takeCosts() {
    // The database counts a statement only after it has sent the response.
    String running =
        "select count(*) from performance_schema.events_statements_current where end_event_id is null and current_schema like 'cost%' and sql_text is not null";
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(1))
        .until(() -> meter.select(running).mapTo(int.class).one() == 0);
    Map<String, Cost> costs =
        meter
            .select(
                "select digest_text, count_star, sum_rows_examined from "
                    + DIGESTS
                    + " where schema_name like 'cost%'")
            .map((row, _) -> Map.entry(row.getString(1), new Cost(row.getLong(2), row.getLong(3))))
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, Cost::plus));
    meter.execute("truncate " + DIGESTS);
    return costs;
  }

  @Override
  public void close() {
    meter.close();
    stop.run();
  }
}
