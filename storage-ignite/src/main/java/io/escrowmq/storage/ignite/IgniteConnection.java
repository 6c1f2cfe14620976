package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ignite.client.IgniteClient;
import org.apache.ignite.sql.ResultSet;
import org.apache.ignite.sql.SqlRow;
import org.apache.ignite.sql.Statement;
import org.apache.ignite.table.RecordView;
import org.apache.ignite.table.Table;
import org.apache.ignite.table.Tuple;
import org.apache.ignite.tx.Transaction;
import org.apache.ignite.tx.TransactionOptions;
import org.jspecify.annotations.Nullable;

/** A client with connections to all nodes, and the tables of one schema. Thread-safe. */
final class IgniteConnection implements AutoCloseable {

  /** How long a start waits for nodes, for primary replicas and for the locks of a former owner. */
  static final Duration START_TIMEOUT = Duration.ofSeconds(30);

  static final long OPERATION_TIMEOUT_MS = 60_000;

  /**
   * Ignite can wait 30 s for a node that has failed, while a new request would reach its successor.
   */
  static final long SHORT_TIMEOUT_MS = 5_000;

  private static final long PROBE_INTERVAL_MS = 2_000;

  private final IgniteClient client;
  private final NodeRouteRepair routeRepair;
  private final String schema;
  private final Map<IgniteTable, RecordView<Tuple>> views = new ConcurrentHashMap<>();

  IgniteConnection(IgniteOptions options) {
    ConnectionOptions connection = options.connection();
    // The default retry policy repeats only reads. No continuation of this engine blocks, so the
    // network threads can run them.
    IgniteClient.Builder builder =
        IgniteClient.builder()
            .addresses(connection.addresses().toArray(String[]::new))
            .ssl(connection.tls())
            .operationTimeout(OPERATION_TIMEOUT_MS)
            .heartbeatInterval(PROBE_INTERVAL_MS)
            .backgroundReconnectInterval(PROBE_INTERVAL_MS)
            .asyncContinuationExecutor(Runnable::run)
            .loggerFactory(ClientLogger::new);
    if (!connection.username().isEmpty()) {
      builder.authenticator(
          new PasswordAuthenticator(connection.username(), connection.password()));
    }
    this.schema = '"' + options.schema() + '"';
    NodeRouteRepair.disableDirectMapping();
    this.client = IgniteFailures.translate(builder::build);
    this.routeRepair = new NodeRouteRepair(client);
  }

  /** Whether the table that the schema's script creates last exists. */
  boolean hasTables() {
    return IgniteFailures.translate(
        () -> client.tables().table(schema + "." + IgniteTable.MQ_STORE) != null);
  }

  RecordView<Tuple> view(IgniteTable name) {
    RecordView<Tuple> view = views.get(name);
    if (view == null) {
      Table table = client.tables().table(schema + "." + name);
      if (table == null) {
        throw StorageException.fatal(
            "Ignite has no table " + schema + "." + name,
            "Restore a backup into another schema, and set escrowmq.storage.ignite.schema.");
      }
      view = table.recordView();
      views.put(name, view);
    }
    return view;
  }

  /**
   * Runs work in a transaction, and rolls back unless the work has committed.
   *
   * <p>A read-write transaction must begin with a write request. Ignite 3.1 forgets a transaction
   * without writes as soon as it ends, so a read that arrives later, as after a timeout, takes a
   * lock that is never released (source: {@code TxManagerImpl.prepareFinish}).
   *
   * <p>Work must not write a row twice, because Ignite replicates its requests concurrently. A
   * replica halts if the second write meets the write intent of an aborted transaction (source:
   * {@code StorageUpdateHandler.performAddWriteWithCleanup}).
   */
  <T> T inTransaction(TransactionOptions options, Function<Transaction, T> work) {
    routeRepair.run();
    Transaction transaction = client.transactions().begin(options);
    try {
      return work.apply(transaction);
    } finally {
      // If the rollback fails, Ignite ends the transaction with its connection or at its timeout.
      var _ = transaction.rollbackAsync();
    }
  }

  /** Sends a write request to the store's partition, which deletes the unused queue id 0. */
  CompletableFuture<Boolean> emptyWrite(@Nullable Transaction transaction, String store) {
    return view(IgniteTable.MQ_QUEUE).deleteAsync(transaction, IgniteTable.MQ_QUEUE.key(store, 0));
  }

  /** Runs a query. Without a transaction, the query reads a snapshot and takes no locks. */
  List<Tuple> query(
      @Nullable Transaction transaction, long timeoutMs, String sql, Object... arguments) {
    Statement statement =
        client
            .sql()
            .statementBuilder()
            .query(sql)
            .defaultSchema(schema)
            .queryTimeout(timeoutMs, TimeUnit.MILLISECONDS)
            .build();
    return IgniteFailures.translate(() -> {
      try (ResultSet<SqlRow> result = client.sql().execute(transaction, statement, arguments)) {
        List<Tuple> rows = new ArrayList<>();
        result.forEachRemaining(rows::add);
        return rows;
      }
    });
  }

  /** Returns the time of any node. Ignite itself requires the nodes' clocks to agree. */
  long clockMs() {
    return query(null, SHORT_TIMEOUT_MS, "select current_timestamp")
        .getFirst()
        .timestampValue(0)
        .toEpochMilli();
  }

  void executeScript(String script) {
    boolean _ =
        IgniteFailures.translate(() -> {
          client.sql().executeScript(script);
          return true;
        });
  }

  @Override
  public void close() {
    client.close();
  }
}
