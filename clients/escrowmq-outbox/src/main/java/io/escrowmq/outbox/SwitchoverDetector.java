package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Fenced;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Position;
import io.escrowmq.light.internal.outbox.OutboxBrokers.SentBatch;
import io.escrowmq.tables.internal.OwnerRows;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes that a table which was refused as a copy has replaced its original. Three facts must
 * hold: the database server is a promoted standby, no relay reports for the source any more, and
 * the table knows every broker's last batch. The original has then sent nothing since the
 * promotion, so no row of this table has been sent. Needs no lease. Not thread-safe.
 */
final class SwitchoverDetector {
  private static final Logger log = LoggerFactory.getLogger(SwitchoverDetector.class);

  private static final long CHECK_INTERVAL_MS = 2_000;
  private static final long UNPROMOTED_CHECK_INTERVAL_MS = 60_000;

  /** The position stays after a promotion, and is null unless the running server has streamed. */
  private static final String POSTGRESQL_PROMOTION =
      "select count(pg_last_wal_receive_lsn()) as value";

  /** The running server's counts of {@code STOP REPLICA}, under all their names. */
  private static final String MYSQL_PROMOTION =
      "show global status where variable_name in ('Com_replica_stop', 'Com_slave_stop', 'Com_stop_slave', 'Com_stop_all_slaves')";

  private final OutboxBrokers brokers;
  private final RelayConnection connection;
  private final RelayLease lease;
  private final Function<String, SentBatchLog> sentLogs;
  private final RelayContext context;

  /** The answers of all brokers; empty if one has not confirmed that the source is free. */
  private @Nullable CompletableFuture<Map<String, Position>> positions;

  private long nextCheckMs;

  SwitchoverDetector(
      OutboxBrokers brokers,
      RelayConnection connection,
      RelayLease lease,
      Function<String, SentBatchLog> sentLogs,
      RelayContext context) {
    this.brokers = brokers;
    this.connection = connection;
    this.lease = lease;
    this.sentLogs = sentLogs;
    this.context = context;
  }

  /** Reads the text that identifies this database to the brokers. */
  interface DatabaseName {
    String read() throws SQLException;
  }

  /** Call once a second, after the lease has been read. Does not wait for a broker. */
  boolean hasReplacedOriginal(DatabaseName database) throws SQLException {
    if (positions == null && context.nowMs() >= nextCheckMs) {
      boolean promoted = isPromoted();
      nextCheckMs = context.nowMs() + (promoted ? CHECK_INTERVAL_MS : UNPROMOTED_CHECK_INTERVAL_MS);
      positions = promoted ? askAll(database.read()) : null;
    }
    if (positions == null || !positions.isDone()) {
      return false;
    }
    Map<String, Position> answers = positions.join();
    positions = null;
    for (Map.Entry<String, Position> answer : answers.entrySet()) {
      if (!knowsLastBatch(answer.getKey(), answer.getValue())) {
        return false;
      }
    }
    return !answers.isEmpty();
  }

  private boolean isPromoted() throws SQLException {
    String sql =
        switch (connection.dialect()) {
          case POSTGRESQL -> POSTGRESQL_PROMOTION;
          case MYSQL -> MYSQL_PROMOTION;
          case H2, ORACLE, SQL_SERVER, OTHER -> "";
        };
    try {
      return !sql.isEmpty()
          && connection.query(sql, List.of(), row -> row.getLong("value") > 0).contains(true);
    } catch (SQLException e) {
      // Compatible products may lack the function. The table then stays refused.
      log.debug("outbox {}: the database does not tell whether it was promoted", context.name(), e);
      return false;
    }
  }

  private CompletableFuture<Map<String, Position>> askAll(String database) throws SQLException {
    Function<String, Lease> leases = lease.byBroker();
    Set<String> names = new TreeSet<>(lease.namesAfter(OwnerRows.SENT));
    Map<String, Position> found = new ConcurrentHashMap<>();
    return brokers
        .brokers()
        .thenCompose(listed -> {
          names.addAll(listed);
          return CompletableFuture.allOf(
              names.stream()
                  .map(name ->
                      ask(name, Lease.unclaimed(leases.apply(name).source(), database), found))
                  .toArray(CompletableFuture<?>[]::new));
        })
        .handle(
            (done, failure) -> failure == null && found.size() == names.size() ? found : Map.of());
  }

  /** A broker answers the append of an unclaimed lease with its position. */
  private CompletableFuture<Void> ask(String broker, Lease unclaimed, Map<String, Position> found) {
    return brokers
        .isInUse(broker, unclaimed, 0)
        .thenCompose(inUse ->
            inUse.equals(Optional.of(false))
                ? brokers
                    .append(broker, unclaimed, Long.MAX_VALUE, ByteBuffer.allocate(0), List.of())
                    .thenAccept(result -> {
                      if (result instanceof Fenced fenced) {
                        found.put(broker, fenced.position());
                      }
                    })
                : CompletableFuture.completedFuture(null));
  }

  private boolean knowsLastBatch(String broker, Position position) throws SQLException {
    SentBatch last =
        SentBatch.of(lease.at(broker).source(), position.lastBatchSequence(), position.lastBatch());
    SentBatchLog sent = sentLogs.apply(broker);
    return position.lastBatchSequence() == 0
        || sent.readLast().batch().equals(last)
        || sent.kept().read(broker, Long.MAX_VALUE, 1).stream()
            .anyMatch(it -> it.batch().equals(last));
  }
}
