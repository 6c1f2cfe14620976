package io.escrowmq.spring;

import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Reports rows of the mode {@link TransactionMode#ENQUEUE} that no server moves. Such sends
 * succeed, so the application would not notice otherwise. Thread-safe.
 */
public final class IntakeMonitor implements SmartInitializingSingleton, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(IntakeMonitor.class);
  private static final int CHECK_INTERVAL_SECONDS = 5;
  private static final String FIND_SCHEMA =
      "select pronamespace::regnamespace::text from pg_proc where proname = 'escrowmq_send'"
          + " and pg_function_is_visible(oid)";

  private final Outbox outbox;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("intake-monitor"));

  /** The id of each tenant's oldest row at the previous check. */
  private final Map<String, String> oldestIds = new HashMap<>();

  private volatile Map<String, String> problems = Map.of();

  /** Creates the monitor, which queries the database only if the outbox enqueues its messages. */
  public IntakeMonitor(Outbox outbox) {
    this.outbox = outbox;
  }

  @Override
  public void afterSingletonsInstantiated() {
    if (outbox.mode() == TransactionMode.AUTO || outbox.mode() == TransactionMode.ENQUEUE) {
      Future<?> unused =
          executor.scheduleWithFixedDelay(
              this::check, CHECK_INTERVAL_SECONDS, CHECK_INTERVAL_SECONDS, TimeUnit.SECONDS);
    }
  }

  synchronized void check() {
    Map<String, String> found = new TreeMap<>();
    try {
      Map<String, BusinessDatabase> tenants =
          outbox.enqueueDatabase().map(BusinessDatabase::tenants).orElse(Map.of());
      oldestIds.keySet().retainAll(tenants.keySet());
      tenants.forEach((name, database) ->
          problemOf(name, database)
              .ifPresent(problem ->
                  found.put(name, name.isEmpty() ? problem : "Tenant " + name + ": " + problem)));
    } catch (RuntimeException e) { // any exception of the application's EscrowTenants
      found.put("", "The table escrow_intake cannot be checked: " + e);
    }
    found.forEach((name, problem) -> {
      if (!problems.containsKey(name) && !executor.isShutdown()) {
        log.warn("{}", problem);
      }
    });
    if (found.isEmpty() && !problems.isEmpty()) {
      log.info("The rows of escrow_intake are moving again");
    }
    problems = found;
  }

  private Optional<String> problemOf(String tenant, BusinessDatabase database) {
    try {
      return database.access().withAutoCommit(connection -> stallIn(tenant, connection));
    } catch (SQLException e) {
      return Optional.of("The table escrow_intake cannot be checked: " + e.getMessage());
    }
  }

  /**
   * Compares two checks. A row's age proves no stall, because its transaction may have been long.
   */
  private Optional<String> stallIn(String tenant, Connection connection) throws SQLException {
    Sql sql = new Sql(connection, CHECK_INTERVAL_SECONDS);
    Optional<String> schema = sql.text(FIND_SCHEMA);
    if (schema.isEmpty()) {
      return Optional.of(
          "The function escrowmq_send is missing: './mq ddl intake' prints its script");
    }
    String table = schema.get() + ".escrow_intake";
    String oldest = sql.text("select min(id) from " + table).orElse("");
    if (!oldest.equals(oldestIds.put(tenant, oldest)) || oldest.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "Committed messages are waiting in "
            + table
            + ", and no server is moving them. Start a server that has this intake"
            + " (escrowmq.intake.NAME.url, docs/reference/enqueue.md), or check that server's log");
  }

  /** Returns one line for each intake table that was stalled or unreadable at the last check. */
  public List<String> problems() {
    return List.copyOf(problems.values());
  }

  @Override
  public void close() {
    executor.shutdown();
  }
}
